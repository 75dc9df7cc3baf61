#include "promotion/views/approval_advice.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/migrations/remedy.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/users.h"

#include <string.h>

constexpr int NAMES_SHOWN = 8;

/* Returns NAME for "group:NAME", and NULL for the name of a user. */
static const char *group_of(const json_t *entry)
{
    const char *text = json_string_value(entry);
    size_t size = strlen(SUBJECT_GROUP);

    return strncmp(text, SUBJECT_GROUP, size) == 0 ? text + size : NULL;
}

/* "alice, bob or a member of group sre", or "alice, bob and members of group sre" */
static void write_names(const struct approvers *approvers, struct buffer *out)
{
    size_t n = json_array_size(approvers->names), shown = n < NAMES_SHOWN ? n : NAMES_SHOWN;
    bool has_more = shown < n || approvers->has_others, is_plural = approvers->needs_several;

    for (size_t i = 0; i < shown; i++) {
        const json_t *name = json_array_get(approvers->names, i);
        const char *group = group_of(name);

        if (i > 0) {
            buffer_append_string(out, i + 1 < shown || has_more ? ", "
                                      : is_plural               ? " and "
                                                                : " or ");
        }
        if (group != NULL) {
            buffer_print(out, "%s of group %s", is_plural ? "members" : "a member", group);
        } else {
            buffer_append_string(out, json_string_value(name));
        }
    }
    if (has_more) {
        buffer_append_string(out, is_plural ? " and other approvers" : " or another approver");
    }
}

static void write_request(const struct promotion *promotion, const struct approvers *approvers,
                          struct buffer *out)
{
    bool is_dry_run = promotion->id.size == 0;

    buffer_append_string(out, is_dry_run ? "request the promotion, and ask " : "ask ");
    write_names(approvers, out);
    buffer_append_string(out, is_dry_run ? " to approve it" : " to run: caisson approve ");
    buffer_append(out, promotion->id);
}

/* The parts of an any-gate that need no approvers. */
static void write_other_parts(const struct gate *gate, struct buffer *out)
{
    for (size_t i = 0; i < gate->n_parts; i++) {
        if (gate->parts[i].kind != &gate_kind_approvals) {
            buffer_print(out, "No approval is needed if gate %s passes. ", gate->parts[i].id);
        }
    }
}

static void write_how_to_add(const struct gate_input *input, const json_t *users,
                             struct buffer *out)
{
    struct group_record record;
    const char *group = NULL;

    for (size_t i = 0; i < json_array_size(users) && group == NULL; i++) {
        group = group_of(json_array_get(users, i));
    }
    buffer_print(out, "An approver needs the approve permission for stage %s", input->stage->name);
    if (group != NULL) {
        bool exists = catalog_group(input->txn, bytes_of_string(group), &record) == OK;

        buffer_print(out,
                     ", and must be in group %s. To add one, ask an administrator to run: "
                     "caisson group %s %s %s USER",
                     group, exists ? "update" : "create", group,
                     exists ? "--add-member" : "--member");
    } else {
        buffer_print(out, "%s. Ask an administrator to add one",
                     users != NULL ? ", and must be listed in the pipeline" : "");
    }
}

/* The first name in the rule whose account has replaced a deleted one, or empty. */
static struct bytes find_successor(struct catalog_txn *txn, const struct people_rule *rule)
{
    for (size_t i = 0; i < json_array_size(rule->users); i++) {
        struct bytes name = json_bytes(json_array_get(rule->users, i));

        if (place_is_vacant(txn, rule->pipeline, name) &&
            catalog_user(txn, name, &(struct user_record){}) == OK) {
            return name;
        }
    }
    return BYTES_NONE;
}

static void write_key_fix(const struct approvers *approvers, struct buffer *out)
{
    struct bytes robot = approvers->key_robot;

    buffer_print(out,
                 "An approver received the key that the robot " BYTES_FMT
                 " used, and so cannot approve",
                 BYTES_ARG(robot));
    if (approvers->excludes_key_person) {
        buffer_print(out,
                     ". Nor can the robot's person. A lead runs `caisson robot rotate " BYTES_FMT
                     " --person NAME` with their own name",
                     BYTES_ARG(robot));
    } else {
        buffer_print(out,
                     ". An administrator of the cluster runs `caisson robot rotate " BYTES_FMT "`",
                     BYTES_ARG(robot));
    }
    buffer_print(out, ". Then cancel this promotion, and %s with the new key",
                 approvers->excludes_builder ? "build the image again" : "request it again");
}

static void write_shortage(const struct gate_input *input, const struct approvers *approvers,
                           struct buffer *out)
{
    bool has_some = json_array_size(approvers->names) > 0 || approvers->has_others;
    struct bytes successor = find_successor(input->txn, approvers->short_rule);

    buffer_print(out, "%s can approve this promotion. ", has_some ? "too few people" : "nobody");
    write_other_parts(input->gate, out);
    if (approvers->key_robot.size > 0) {
        write_key_fix(approvers, out);
        return;
    }
    if (approvers->excludes_builder) {
        buffer_append_string(out,
                             "A user cannot approve an image that they or their robot pushed. ");
    }
    if (approvers->needed_requester.size > 0) {
        buffer_print(
            out, "If you cancel it and another user requests it, " BYTES_FMT " can approve it. ",
            BYTES_ARG(approvers->needed_requester));
    }
    if (successor.size > 0) {
        buffer_print(out,
                     "The pipeline lists a deleted account named " BYTES_FMT ". If the new account "
                     "replaces it, ask an administrator to run: caisson user reinstate " BYTES_FMT,
                     BYTES_ARG(successor), BYTES_ARG(successor));
    } else {
        write_how_to_add(input, approvers->short_rule->users, out);
    }
}

void approval_advice_add(const struct gate_input *input, bool shows_members, json_t *gate)
{
    struct approvers approvers;
    struct buffer advice;

    approvals_find_approvers(input, shows_members, &approvers);
    buffer_init(&advice, REMEDY_SIZE);
    if (json_array_size(approvers.names) > 0) {
        json_object_set(gate, "people", approvers.names);
    }
    if (approvers.short_rule != NULL) {
        json_object_set_new(gate, "lacks_people", json_true());
        write_shortage(input, &approvers, &advice);
    } else if (json_array_size(approvers.names) > 0) {
        write_request(input->promotion, &approvers, &advice);
    }
    if (advice.size > 0) { /* Otherwise, the gate's "fix" says all that is known. */
        json_object_set_new(gate, "advice", json_of_text(buffer_view(&advice)));
    }
    buffer_release(&advice);
    json_decref(approvers.names);
}
