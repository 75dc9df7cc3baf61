/* Remotes: remote.put, remote.delete, remote.freeze. */

#include "store/catalog/cached/remote_commands.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/history.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/mirrors/receipts.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/public.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/virtuals.h"

constexpr unsigned NAMES_TOLD = 5; /* Conflicting repositories in the message. */

/* --- remote.put: [name, settings] ------------------------------------------------------------- */

void command_remote_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name, struct bytes settings)
{
    command_begin(out, COMMAND_REMOTE_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, name);
    pack_string(out, settings);
}

/* "/mirror/v2/..." is the mirror of all remotes, so no remote can have that name. */
static bool name_check(struct bytes name, struct outcome *outcome)
{
    if (name.size <= REMOTE_NAME_MAX && repository_name_is_valid(name) &&
        bytes_find(name, '/') < 0 && !bytes_equal_string(name, "v2")) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_INVALID,
                       "invalid name for a remote: it becomes the first part of repository names, "
                       "so use lower-case letters and digits with '.', '_' or '-' between them, at "
                       "most %u bytes, and not v2",
                       REMOTE_NAME_MAX);
    return false;
}

/* Fails the outcome if there are repositories under the name: images that people pushed must not
 * become the remote's. */
static bool name_is_free(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct table_key prefix = remote_prefix(name);
    struct bytes repository;
    struct buffer list;
    size_t n = 0;

    buffer_init(&list, (NAMES_TOLD + 1) * (NAME_MAX_SIZE + 2));
    REPOSITORY_FOR_EACH_UNDER (repository, txn, table_key_view(&prefix)) {
        if (n == NAMES_TOLD) {
            buffer_append_string(&list, " and more");
            break;
        }
        buffer_print(&list, "%s" BYTES_FMT, n++ > 0 ? ", " : "", BYTES_ARG(repository));
    }
    if (n > 0) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "a remote named " BYTES_FMT
                           " would take over existing repositories: %.300s. Choose another name, "
                           "or delete them first",
                           BYTES_ARG(name), buffer_string(&list));
    }
    buffer_release(&list);
    return n == 0;
}

/* The host in a mirror's URL must identify one remote. */
static bool hosts_are_free(struct catalog_txn *txn, struct bytes name,
                           const struct remote_settings *settings, struct outcome *outcome)
{
    struct remote_settings theirs;
    struct remote_record other;
    struct reason why;

    REMOTE_FOR_EACH (other, txn) {
        if (bytes_equal(other.name, name) ||
            remote_settings_read(other.settings, &theirs, &why) != OK) {
            continue;
        }
        for (size_t i = 0; i < settings->serves.n && outcome->error == OK; i++) {
            const char *host = settings->serves.items[i];

            if (remote_settings_serve(&theirs, bytes_of_string(host))) {
                (void)outcome_fail(outcome, ERROR_CONFLICT,
                                   "the remote " BYTES_FMT " already serves %.200s",
                                   BYTES_ARG(other.name), host);
            }
        }
        remote_settings_release(&theirs);
        if (outcome->error != OK) {
            return false;
        }
    }
    return true;
}

static bool may_begin(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct virtual_record other;

    if (catalog_virtual(txn, name, &other) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, BYTES_FMT " is a virtual repository",
                           BYTES_ARG(name));
        return false;
    }
    if (table_count(txn, TABLE_REMOTES) >= REMOTES_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "a cluster can have at most %u remotes",
                           REMOTES_MAX);
        return false;
    }
    return name_is_free(txn, name, outcome);
}

static void put(const struct command_context *context, struct remote_record *remote,
                struct outcome *outcome)
{
    struct remote_settings settings;
    struct remote_record old = {.copies = 0};
    struct reason why;
    bool is_new = catalog_remote(context->txn, remote->name, &old) != OK;

    if (remote_settings_read(remote->settings, &settings, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
        return;
    }
    if (old.is_ending) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "the remote " BYTES_FMT
                           " is still being deleted: repeat the deletion, then create it again",
                           BYTES_ARG(remote->name));
    } else if ((!is_new || may_begin(context->txn, remote->name, outcome)) &&
               hosts_are_free(context->txn, remote->name, &settings, outcome)) {
        remote->copies = settings.copies;
        if (!is_new) {
            public_see_change(context->txn, remote->name, old.settings, &settings);
            CHECK(catalog_remote(context->txn, remote->name, &old) == OK); /* It may have moved. */
            remote->frozen_ms = old.frozen_ms;
            remote->frozen_by = old.frozen_by;
            remote->frozen_why = old.frozen_why;
        }
        remote_store(context->txn, remote);
        if (!is_new && old.copies != remote->copies) {
            copies_recount(context->txn);
        }
    }
    remote_settings_release(&settings);
}

void apply_remote_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct remote_record remote = {.revision = context->stamp_ms,
                                   .frozen_by = BYTES_LITERAL(""),
                                   .frozen_why = BYTES_LITERAL("")};

    unpack_array_of(body, 2);
    remote.name = unpack_string(body, NAME_MAX_SIZE);
    remote.settings = unpack_string(body, REMOTE_SETTINGS_SIZE_MAX);
    if (body_check(body, outcome) && name_check(remote.name, outcome)) {
        put(context, &remote, outcome);
    }
}

/* --- remote.delete: [name] -> is more left? --------------------------------------------------- */

void command_remote_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name)
{
    command_begin(out, COMMAND_REMOTE_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

bool remote_delete_has_more(const struct command_result *result)
{
    struct unpacker in;
    bool has_more;

    unpack_start(&in, result->body);
    has_more = unpack_bool(&in);
    return unpack_end(&in) == OK && has_more;
}

/* The repository's first digest in a table of repositories and digests. False: it has none. */
static bool first_digest(struct catalog_txn *txn, enum table table, struct bytes repository,
                         struct digest *out)
{
    ROW_FOR_EACH (row, repository_rows(txn, table, repository)) {
        key_last_digest(row.key, repository.size, out);
        return true;
    }
    return false;
}

/* Remove an image from the repository or, without any, a blob or, without any, the repository
 * itself. */
static void remove_one(const struct command_context *context, struct bytes repository,
                       struct evict_result *gone)
{
    struct digest digest;

    if (first_digest(context->txn, TABLE_REPOSITORY_MANIFESTS, repository, &digest)) {
        image_take_out(context, repository, &digest, gone);
    } else if (first_digest(context->txn, TABLE_LINKS, repository, &digest)) {
        link_take_out(context, repository, &digest, gone);
    } else {
        repository_end(context->txn, repository);
    }
}

/* True: nothing is left. All remotes in one bundle share the limit of one command. */
static bool remove_content(const struct command_context *context, struct bytes name)
{
    const size_t most = context->is_carried ? REMOTE_DELETE_MAX / REMOTES_MAX : REMOTE_DELETE_MAX;
    struct table_key prefix = remote_prefix(name);

    for (size_t n = 0; n < most;) {
        struct bytes under = table_key_view(&prefix);
        struct bytes next = catalog_next_repository(context->txn, under, under);
        struct evict_result gone = {};
        struct table_key repository;

        if (next.size == 0) {
            return blocked_forget(context->txn, name, most - n) &&
                   history_forget(context->txn, name, most - n) &&
                   receipts_forget(context->txn, name, most - n);
        }
        repository = key_of_name(next); /* A copy, because a change would move the original. */
        remove_one(context, table_key_view(&repository), &gone);
        n += 1 + gone.manifests + gone.blobs;
    }
    return false;
}

/* Fails the outcome if the remote is a member of a virtual repository: its names would pass to the
 * next member. */
static bool is_free(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct buffer owner;
    bool is_member;

    buffer_init(&owner, REMOTE_NAME_MAX);
    is_member = virtual_with_member(txn, name, &owner);
    if (is_member) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           BYTES_FMT
                           " is a member of the virtual repository %s: remove it from there first",
                           BYTES_ARG(name), buffer_string(&owner));
    }
    buffer_release(&owner);
    return !is_member;
}

/* Fails the outcome if a mirror fetches images of the remote. */
static bool has_no_mirror(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct buffer mirror;

    buffer_init(&mirror, MIRROR_NAME_MAX);
    if (mirror_of_remote(txn, name, &mirror)) {
        (void)outcome_fail(
            outcome, ERROR_CONFLICT,
            "the mirror %s gets its images from " BYTES_FMT ": run `caisson mirror %s %s` first",
            buffer_string(&mirror), BYTES_ARG(name),
            !replays_below(txn, LEVEL_7) ? "delete" : "remove", buffer_string(&mirror));
    }
    buffer_release(&mirror);
    return outcome->error == OK;
}

void apply_remote_delete(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct remote_record remote;
    struct bytes name;
    bool is_done;

    unpack_array_of(body, 1);
    name = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome) || !remote_find(context->txn, name, &remote, outcome) ||
        !has_no_mirror(context->txn, name, outcome)) {
        return;
    }
    if (!remote.is_ending && !is_free(context->txn, name, outcome)) {
        return;
    }
    if (!remote.is_ending) {
        remote.is_ending = true;
        remote_store(context->txn, &remote);
    }
    is_done = remove_content(context, name);
    if (is_done) {
        enum error error = table_delete(context->txn, TABLE_REMOTES, name);

        CHECK(error == OK);
        public_forget(context->txn, name);
    }
    pack_bool(&outcome->body, !is_done);
}

/* --- remote.freeze: [name, is frozen, why] ---------------------------------------------------- */

void command_remote_freeze(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name, bool is_frozen, struct bytes why)
{
    command_begin(out, COMMAND_REMOTE_FREEZE, id, actor);
    pack_array(out, 3);
    pack_string(out, name);
    pack_bool(out, is_frozen);
    pack_string(out, why);
}

void apply_remote_freeze(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct remote_record remote;
    struct bytes name, why;
    bool is_frozen;

    unpack_array_of(body, 3);
    name = unpack_string(body, NAME_MAX_SIZE);
    is_frozen = unpack_bool(body);
    why = unpack_string(body, REMOTE_REASON_MAX);
    if (!body_check(body, outcome) || !remote_find(context->txn, name, &remote, outcome)) {
        return;
    }
    if (is_frozen && remote.frozen_ms == 0) {
        remote.frozen_ms = context->stamp_ms;
    } else if (!is_frozen) {
        remote.frozen_ms = 0;
    }
    remote.frozen_by = is_frozen ? context->actor : BYTES_LITERAL("");
    remote.frozen_why = is_frozen ? why : BYTES_LITERAL("");
    remote_store(context->txn, &remote);
}
