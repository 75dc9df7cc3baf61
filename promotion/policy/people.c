#include "promotion/policy/people.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "promotion/wording/message.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name_set.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A list of people leaves room for a command in the next step of a gate. */
constexpr size_t USERS_SIZE = 900;

static enum error parse_names(const json_t *object, const char *place, const json_t *groups,
                              struct people_rule *out, struct reason *why)
{
    const json_t *group = json_object_get(object, "group");
    const json_t *users = json_object_get(object, "users");

    if (group != NULL && users != NULL) {
        return fail(why, ERROR_INVALID, "%s has both group and users: specify only one of them",
                    place);
    }
    if (users != NULL) {
        out->users = users;
        return document_names(users, place, "user names", why);
    }
    if (group != NULL) {
        out->group = json_string_value(group);
        out->users = out->group != NULL ? json_object_get(groups, out->group) : NULL;
        if (out->users == NULL) {
            const char *name = out->group != NULL ? out->group : "?";

            return fail(
                why, ERROR_INVALID,
                "%s: group \"%.64s\" is not defined under \"groups\" in the pipeline. For a "
                "cluster group, write users: [\"group:%.64s\"]",
                place, name, name);
        }
    }
    return OK;
}

static struct bytes name_at(const json_t *users, size_t i)
{
    return bytes_of_string(json_string_value(json_array_get(users, i)));
}

/* A group of the cluster may have any number of people. Below LEVEL_3, its entry is the name
 * of a user that cannot exist. */
static bool has_cluster_group(const json_t *users)
{
    size_t i;

    for (i = 0; i < json_array_size(users); i++) {
        if (bytes_starts_with(name_at(users, i), BYTES_LITERAL(SUBJECT_GROUP))) {
            return true;
        }
    }
    return false;
}

static bool has_name(const json_t *users, struct bytes prefix, struct bytes name)
{
    size_t i;

    for (i = 0; i < json_array_size(users); i++) {
        struct bytes user = name_at(users, i);

        if (bytes_starts_with(user, prefix) &&
            bytes_equal(bytes_slice(user, prefix.size, user.size), name)) {
            return true;
        }
    }
    return false;
}

enum error people_parse(const json_t *object, const char *place, const json_t *document,
                        struct people_rule *out, struct reason *why)
{
    uint64_t min = 1;
    enum error error = document_number(object, place, "min", 1, DOCUMENT_NAMES_MAX, &min, why);

    *out = (struct people_rule){.pipeline = json_member_bytes(document, "pipeline"),
                                .states_min = json_object_get(object, "min") != NULL};
    if (error == OK) {
        error = parse_names(object, place, json_object_get(document, "groups"), out, why);
    }
    if (error != OK) {
        return error;
    }
    out->min = (unsigned)min;
    if (out->users != NULL && json_array_size(out->users) < out->min) {
        if (has_cluster_group(out->users)) {
            out->level = LEVEL_3;
            return OK;
        }
        return fail(why, ERROR_INVALID, "%s requires %u approvals, but lists only %zu people",
                    place, out->min, json_array_size(out->users));
    }
    return OK;
}

bool approvers_include(struct catalog_txn *txn, const struct people_rule *rule, struct bytes actor)
{
    struct names groups = {.n = 0};
    bool is_included = rule->users == NULL || (has_name(rule->users, BYTES_NONE, actor) &&
                                               !place_is_vacant(txn, rule->pipeline, actor));
    size_t i;

    if (is_included || !has_cluster_group(rule->users)) {
        return is_included;
    }
    subject_groups(txn, actor, &groups);
    for (i = 0; i < groups.n && !is_included; i++) {
        is_included = has_name(rule->users, BYTES_LITERAL(SUBJECT_GROUP), names_at(&groups, i));
    }
    free(groups.more);
    return is_included;
}

static bool is_in_cluster_group(struct catalog_txn *txn, struct bytes actor, const char *group)
{
    struct names groups = {.n = 0};
    bool is_member = false;

    subject_groups(txn, actor, &groups);
    for (size_t i = 0; i < groups.n && !is_member; i++) {
        is_member = bytes_equal_string(names_at(&groups, i), group);
    }
    free(groups.more);
    return is_member;
}

bool people_explain_exclusion(struct catalog_txn *txn, const struct people_rule *rule,
                              struct bytes actor, struct reason *why)
{
    size_t used = strlen(why->text);

    if (approvers_include(txn, rule, actor)) {
        return false;
    }
    if (has_name(rule->users, BYTES_NONE, actor)) {
        snprintf(why->text + used, sizeof why->text - used,
                 "; the pipeline lists a deleted account with this name. To give you its place, an "
                 "administrator must run: caisson user reinstate " BYTES_FMT,
                 BYTES_ARG(actor));
        return true;
    }
    if (rule->group != NULL && is_in_cluster_group(txn, actor, rule->group)) {
        snprintf(why->text + used, sizeof why->text - used,
                 "; you are in the cluster group %s, but the gate uses the pipeline's own group of "
                 "that name. To use the cluster group, an administrator must add \"group:%s\" to "
                 "that list under \"groups\" in the pipeline",
                 rule->group, rule->group);
        return true;
    }
    return false;
}

size_t people_add(struct catalog_txn *txn, struct bytes actor, struct bytes *people, size_t n)
{
    struct bytes person = catalog_person(txn, actor);
    size_t i;

    for (i = 0; i < n; i++) {
        if (bytes_equal(people[i], person)) {
            return n;
        }
    }
    people[n] = person;
    return n + 1;
}

bool people_same(struct catalog_txn *txn, struct bytes actor, struct bytes other)
{
    return bytes_equal(catalog_person(txn, actor), catalog_person(txn, other));
}

bool people_are_named(const struct people_rule *rule)
{
    return rule->users != NULL && !has_cluster_group(rule->users);
}

void people_name(const struct people_rule *rule, char *written, size_t size)
{
    char users[USERS_SIZE] = "";
    size_t used = 0;

    if (rule->group != NULL || rule->users == NULL) {
        message_append(written, size,
                       rule->group != NULL ? MESSAGE(SAY_GROUP, rule->group)
                                           : MESSAGE(SAY_ANY_APPROVER));
        return;
    }
    for (size_t i = 0; i < json_array_size(rule->users) && used < sizeof users; i++) {
        used += (size_t)snprintf(users + used, sizeof users - used, "%s%.64s", i > 0 ? ", " : "",
                                 json_string_value(json_array_get(rule->users, i)));
    }
    letters_mark_cut(users, sizeof users);
    message_append(written, size, MESSAGE(SAY_QUOTE, users));
}

void people_describe(const struct people_rule *rule, char *text, size_t size)
{
    char written[MESSAGE_SIZE] = "";

    people_name(rule, written, sizeof written);
    sentence_write(bytes_of_string(written), text, size);
}
