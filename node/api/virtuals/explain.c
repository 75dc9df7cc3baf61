
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/api/virtuals/virtuals.h"
#include "node/http/exchange.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdio.h>

struct explanation {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct virtual_record record;
    struct bytes name; /* Without the virtual repository's name. */
    struct owner owner;
    size_t answers; /* Index of the member that serves the name; n_members: none. */
};

/* The member's repository as text. */
static json_t *repository_json(struct explanation *explanation, size_t member)
{
    struct buffer whole;
    json_t *text;

    buffer_init(&whole, 2 * NAME_MAX_SIZE);
    virtual_repository(explanation->txn, &explanation->record.members[member], explanation->name,
                       &whole);
    text = json_of_text(buffer_view(&whole));
    buffer_release(&whole);
    return text;
}

static bool may(struct explanation *explanation, unsigned action, struct bytes repository)
{
    return exchange_may_in(explanation->exchange, explanation->txn, action, repository);
}

/* Callers learn nothing about members that they may not pull from. */
static json_t *members_json(struct explanation *explanation)
{
    bool is_admin = may(explanation, ACTION_ADMIN, BYTES_NONE);
    json_t *list = json_array();

    for (size_t i = 0; i < explanation->record.n_members; i++) {
        struct bytes name = explanation->record.members[i].name;
        json_t *repository = repository_json(explanation, i);
        const char *text = json_string_value(repository);
        struct remote_record remote;
        struct bytes whole = bytes_of_string(text != NULL ? text : "");
        bool has = catalog_repository_exists(explanation->txn, whole) == OK &&
                   (is_admin || may(explanation, ACTION_PULL, whole));
        bool is_remote = catalog_remote(explanation->txn, name, &remote) == OK;

        json_array_append_new(list, json_pack("{s:o, s:o, s:s, s:b}", "member", json_of_text(name),
                                              "repository", repository, "kind",
                                              is_remote ? "remote" : "local", "has", has));
    }
    return list;
}

/* A sentence for people. */
static void reason_of(const struct explanation *explanation, char *out, size_t size)
{
    const struct virtual_record *record = &explanation->record;
    size_t i = explanation->answers;
    struct bytes member = i < record->n_members ? record->members[i].name : BYTES_LITERAL("");

    switch (explanation->owner.state) {
    case OWNER_CLAIMS:
        snprintf(out, size, "a claim of " BYTES_FMT " has the name", BYTES_ARG(member));
        return;
    case OWNER_DECIDED:
        snprintf(out, size,
                 BYTES_FMT " had the name first, and keeps it until an administrator gives it to "
                           "another member with --claims",
                 BYTES_ARG(member));
        return;
    case OWNER_HAS:
        snprintf(out, size, BYTES_FMT " is the first member that has it", BYTES_ARG(member));
        return;
    case OWNER_UNSURE:
        snprintf(
            out, size,
            BYTES_FMT
            " has it, but a remote did not report whether it also has the name. Requests fail with "
            "503 until it responds, or an administrator decides: caisson virtual update " BYTES_FMT
            " --add-claim " BYTES_FMT "='" BYTES_FMT "'",
            BYTES_ARG(member), BYTES_ARG(record->name), BYTES_ARG(member),
            BYTES_ARG(explanation->name));
        return;
    case OWNER_NOBODY:
        break;
    }
    if (i < record->n_members) {
        snprintf(out, size,
                 "no member has it here: " BYTES_FMT " is asked first whether its registry has it",
                 BYTES_ARG(member));
    } else {
        snprintf(out, size, "no member has it, and no remote may");
    }
}

static json_t *explain(struct explanation *explanation)
{
    static const char *const states[] = {[OWNER_NOBODY] = "nobody",
                                         [OWNER_CLAIMS] = "claimed",
                                         [OWNER_DECIDED] = "decided",
                                         [OWNER_HAS] = "first",
                                         [OWNER_UNSURE] = "unsure"};
    const struct virtual_record *record = &explanation->record;
    size_t i = explanation->answers;
    bool is_found = i < record->n_members;
    char because[2 * NAME_MAX_SIZE + 400], name[VIRTUAL_NAME_MAX + NAME_MAX_SIZE + 2];

    reason_of(explanation, because, sizeof because);
    snprintf(name, sizeof name, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(record->name),
             BYTES_ARG(explanation->name));
    return json_pack("{s:s, s:o, s:o, s:s, s:o, s:s, s:o}", "name", name, "member",
                     is_found ? json_of_text(record->members[i].name) : json_null(), "repository",
                     is_found ? repository_json(explanation, i) : json_null(), "state",
                     states[explanation->owner.state], "since",
                     stamp_json(explanation->txn, explanation->owner.since_ms), "because", because,
                     "members", members_json(explanation));
}

/* A caller who may pull from the serving member may know its name. */
static bool may_know(struct explanation *explanation)
{
    json_t *repository;
    const char *text;
    bool is_known;

    if (may(explanation, ACTION_ADMIN, BYTES_NONE)) {
        return true;
    }
    if (explanation->answers == explanation->record.n_members) {
        return false;
    }
    repository = repository_json(explanation, explanation->answers);
    text = json_string_value(repository);
    is_known = text != NULL && may(explanation, ACTION_PULL, bytes_of_string(text));
    json_decref(repository);
    return is_known;
}

static void find_owner(struct explanation *explanation)
{
    virtual_owner(explanation->txn, &explanation->record, explanation->name, &explanation->owner);
    explanation->answers =
        explanation->owner.state != OWNER_NOBODY
            ? explanation->owner.member
            : virtual_next_remote(explanation->txn, &explanation->record, explanation->name, 0);
}

enum error virtual_explain(struct api_call *call)
{
    struct explanation explanation = {
        .exchange = call->exchange, .txn = call->txn, .name = api_query(call, "repository")};

    if (!repository_name_is_valid(explanation.name)) {
        return fail(
            call->why, ERROR_INVALID,
            "specify a repository without the virtual repository's prefix: ?repository=acme/web");
    }
    if (catalog_virtual(call->txn, call->name, &explanation.record) == OK) {
        find_owner(&explanation);
        if (may_know(&explanation)) {
            call->answer = explain(&explanation);
            return OK;
        }
    }
    return fail(call->why, ERROR_NOT_FOUND,
                "there is no such virtual repository, or nothing that you may pull by this name");
}
