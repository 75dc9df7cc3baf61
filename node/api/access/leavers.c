#include "node/api/access/leavers.h"

#include "base/json.h"
#include "node/access/bindings.h"
#include "node/api/access/external_groups.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"

#include <stdlib.h>

/* The catalog as it would be after the request. */
struct future {
    struct catalog_txn *txn;
    json_t *changed;
    json_t *listing; /* Member -> {name of a changed group that lists it: true}. */
    json_t *mapped;  /* {name of a changed group with members from outside: true} */
};

static json_t *member_of(const json_t *object, struct bytes key)
{
    return json_object_getn(object, (const char *)key.data, key.size);
}

/* NULL: the request leaves the group as it is. */
static const json_t *changed_group(const struct future *future, struct bytes name)
{
    struct group_subject text;

    return member_of(future->changed, subject_of_group(name, &text));
}

static void index_members(struct future *future, const char *group, const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *member = json_string_value(json_array_get(members, i));

        if (json_object_get(future->listing, member) == NULL) {
            json_object_set_new(future->listing, member, json_object());
        }
        json_object_set_new(json_object_get(future->listing, member), group, json_true());
    }
}

static void index_groups(struct future *future)
{
    const char *subject;
    json_t *object;

    json_object_foreach(future->changed, subject, object)
    {
        if (bytes_starts_with(bytes_of_string(subject), BYTES_LITERAL(SUBJECT_GROUP))) {
            const char *group = subject + sizeof SUBJECT_GROUP - 1;

            index_members(future, group, json_object_get(object, "members"));
            index_members(future, group, json_object_get(object, "outside"));
            if (json_array_size(json_object_get(object, "outside")) > 0) {
                json_object_set_new(future->mapped, group, json_true());
            }
        }
    }
}

/* --- groups ----------------------------------------------------------------------------------- */

static void add_keys(struct names *groups, json_t *object)
{
    const char *group;
    json_t *value;

    json_object_foreach(object, group, value)
    {
        names_add(groups, bytes_of_string(group));
    }
}

static void add_unchanged(const struct future *future, struct names *stored, struct names *groups)
{
    for (size_t i = 0; i < stored->n; i++) {
        if (changed_group(future, names_at(stored, i)) == NULL) {
            names_add(groups, names_at(stored, i));
        }
    }
    free(stored->more);
}

static void add_listing(const struct future *future, struct bytes member, struct names *groups)
{
    struct names stored = {.n = 0};

    subject_listing_groups(future->txn, member, &stored);
    add_unchanged(future, &stored, groups);
    add_keys(groups, member_of(future->listing, member));
}

/* The groups that a directory or an issuer may put the account in. */
static void add_mapped(const struct future *future, struct bytes account, struct names *groups)
{
    struct external_identity person;
    struct names stored = {.n = 0};

    external_groups(future->txn, account, &stored);
    add_unchanged(future, &stored, groups);
    EXTERNAL_IDENTITY_FOR_EACH (person, future->txn, account) {
        add_keys(groups, future->mapped);
    }
}

/* --- rules ------------------------------------------------------------------------------------ */

/* Does one of the subject's own deny rules refuse all that the rule does (mark GRANT_DENIES), or
 * one of its own grants allow some of that (mark 0)? stored: its packed grants now. */
static bool has_entry(const struct future *future, struct bytes subject, struct bytes stored,
                      unsigned mark, const struct grant *rule)
{
    unsigned refused = rights_refused(&(struct rights){.denied = rule->bits & ACTIONS_ALL});
    const json_t *object = member_of(future->changed, subject);
    struct grant_list list = {.n = 0};
    struct reason unused;

    /* A subject that is deleted is judged as it is now. */
    if (!json_is_object(object)) {
        grants_unpack(stored, mark, &list);
    } else if (grants_read(object, mark != 0 ? "deny" : "bindings", mark, &list, &unused) != OK) {
        return mark == 0;
    }
    for (size_t i = 0; i < list.n; i++) {
        unsigned actions = list.items[i].grant & ACTIONS_ALL;

        if (mark != 0 ? (refused & ~rights_refused(&(struct rights){.denied = actions})) == 0 &&
                            repository_glob_covers(list.items[i].glob, rule->glob)
                      : (refused & rights_settle(&(struct rights){.allowed = actions})) != 0 &&
                            repository_globs_overlap(list.items[i].glob, rule->glob)) {
            return true;
        }
    }
    return false;
}

static struct bytes grants_of_group(struct catalog_txn *txn, struct bytes name)
{
    struct group_record group;

    return catalog_group(txn, name, &group) == OK ? group.grants : NO_GRANTS;
}

/* The same for the member and all its groups. A group that it only may be in counts for grants,
 * but not for deny rules. */
static bool inherits_entry(const struct future *future, struct bytes member, struct bytes stored,
                           unsigned mark, const struct grant *rule)
{
    const struct bytes everybody = BYTES_LITERAL(SUBJECT_ANONYMOUS);
    bool is_found = has_entry(future, member, stored, mark, rule);
    struct names groups = {.n = 0};

    add_listing(future, member, &groups);
    if (mark == 0) {
        add_mapped(future, member, &groups);
    }
    for (size_t i = 0; i < groups.n && !is_found; i++) {
        struct group_subject text;
        struct bytes name = names_at(&groups, i), subject = subject_of_group(name, &text);

        is_found = has_entry(future, subject, grants_of_group(future->txn, name), mark, rule);
        add_listing(future, subject, &groups);
    }
    free(groups.more);
    return is_found || (mark == 0 && has_entry(future, everybody,
                                               grants_of_group(future->txn, everybody), 0, rule));
}

struct leaver {
    const struct future *future;
    struct bytes name, group;
    struct bytes lifted; /* The pattern of a rule whose end gives access; empty: none so far. */
};

static void find_lifted(void *data, struct bytes through, struct bytes grants)
{
    struct leaver *leaver = data;
    const struct future *future = leaver->future;
    struct user_record user;
    bool is_account = catalog_user(future->txn, leaver->name, &user) == OK;
    struct bytes own = is_account ? user.bindings : NO_GRANTS;
    struct group_subject text;
    struct bytes owner = subject_of_group(through.size > 0 ? through : leaver->group, &text);
    struct grant rule;

    /* A rule that the same request removes from its group ends on purpose. */
    GRANT_FOR_EACH (rule, bytes_equal_string(through, SUBJECT_ANONYMOUS) ? NO_GRANTS : grants) {
        if ((rule.bits & GRANT_DENIES) != 0 && leaver->lifted.size == 0 &&
            has_entry(future, owner, grants, GRANT_DENIES, &rule) &&
            !inherits_entry(future, leaver->name, own, GRANT_DENIES, &rule) &&
            (!is_account || inherits_entry(future, leaver->name, own, 0, &rule))) {
            leaver->lifted = rule.glob;
        }
    }
}

/* The account of a directory or an issuer can come back. */
static bool is_deleted_for_good(const struct future *future, struct bytes member)
{
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH (person, future->txn, member) {
        return false;
    }
    return bytes_find(member, ':') < 0 && json_is_null(member_of(future->changed, member));
}

/* option: removes such a member on the command line. */
static enum error check_member(const struct future *future, struct bytes group, struct bytes member,
                               const char *option, struct reason *why)
{
    struct leaver leaver = {future, member, group, BYTES_NONE};
    struct group_subject text;

    if (member_of(member_of(future->listing, member), group) != NULL ||
        is_deleted_for_good(future, member)) {
        return OK;
    }
    subject_walk(future->txn, subject_of_group(group, &text), find_lifted, &leaver);
    if (leaver.lifted.size == 0 ||
        (bytes_find(member, ':') < 0 &&
         subject_rights(future->txn, member, BYTES_NONE).is_administrator)) {
        return OK;
    }
    return fail(why, ERROR_CONFLICT,
                "a member would no longer be denied " BYTES_FMT ", and could gain access: give it "
                "the same deny rule elsewhere, or first lift the rule on purpose with `caisson "
                "group update " BYTES_FMT " %s '" BYTES_FMT "' --lift-deny`",
                BYTES_ARG(bytes_slice(leaver.lifted, 0, 100)), BYTES_ARG(group), option,
                BYTES_ARG(member));
}

static void find_rule(void *has_rule, struct bytes through, struct bytes grants)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, bytes_equal_string(through, SUBJECT_ANONYMOUS) ? NO_GRANTS : grants) {
        *(bool *)has_rule |= (grant.bits & GRANT_DENIES) != 0;
    }
}

bool leavers_are_judged(struct catalog_txn *txn, struct bytes group)
{
    struct group_record record;
    struct group_subject text;
    bool has_rule = false;

    if (catalog_group(txn, group, &record) == OK) {
        subject_walk(txn, subject_of_group(group, &text), find_rule, &has_rule);
    }
    return has_rule;
}

enum error leavers_check(struct catalog_txn *txn, json_t *changed, struct bytes group,
                         struct reason *why)
{
    struct group_record record;
    struct future future;
    struct bytes member;
    enum error error = OK;
    json_t *outside;

    if (!leavers_are_judged(txn, group) || catalog_group(txn, group, &record) != OK) {
        return OK;
    }
    future = (struct future){txn, changed, json_object(), json_object()};
    index_groups(&future);
    NAME_FOR_EACH (member, record.members) {
        error = error != OK ? error : check_member(&future, group, member, "--remove-member", why);
    }
    outside = external_groups_json(txn, group);
    for (size_t i = 0; i < json_array_size(outside) && error == OK; i++) {
        error = check_member(&future, group, json_bytes(json_array_get(outside, i)),
                             "--remove-directory", why);
    }
    json_decref(outside);
    json_decref(future.listing);
    json_decref(future.mapped);
    return error;
}
