#include "store/catalog/config/lead_accounts.h"

#include "store/catalog/access/groups.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name_set.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdlib.h>

static bool refuse(const struct ownership *setting, const char *reason, struct outcome *outcome)
{
    return lead_refuse(outcome, setting->kind, setting->name, "%s", reason);
}

/* --- names ------------------------------------------------------------------------------------ */

/* A scanner reports as the account of its name. Deny rules wait for a person who may come back. */
static bool is_kept_for_account(struct catalog_txn *txn, struct bytes name)
{
    struct bytes rules;

    return catalog_is_scanner(txn, name) ||
           table_get(txn, TABLE_KEPT_DENY_RULES, name, &rules) == OK;
}

bool lead_may_take_name(const struct command_context *context, const struct ownership *setting,
                        struct outcome *outcome)
{
    bool is_robot = setting->kind == OWNED_ROBOT;
    struct group_subject text;
    struct bytes subject = is_robot ? setting->name : subject_of_group(setting->name, &text);

    if (subject_has_place(context->txn, subject)) {
        return refuse(setting, "a pipeline lists this name", outcome);
    }
    if (bytes_equal_string(setting->name, SUBJECT_ANONYMOUS) ||
        (is_robot && is_kept_for_account(context->txn, setting->name))) {
        return refuse(setting, "this name is reserved", outcome);
    }
    return true;
}

/* --- what a subject has from its groups ------------------------------------------------------- */

/* Set context and owner, and zero the rest. */
struct inheritance {
    const struct command_context *context;
    struct bytes owner;
    bool has_power;         /* admin or approve. */
    bool has_deny_rule;     /* Entering takes rights, and leaving gives them. */
    bool is_denied;         /* It has a grant that a deny rule refuses to the actor. */
    bool is_listed;         /* A pipeline lists one of the groups. */
    bool is_listed_outside; /* That pipeline has another owner, or none. */
};

static void inherit_grants(struct inheritance *inherited, struct bytes grants)
{
    const struct command_context *context = inherited->context;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        unsigned actions = rights_settle(&(struct rights){.allowed = grant.bits & ACTIONS_ALL});

        if ((grant.bits & GRANT_DENIES) != 0) {
            inherited->has_deny_rule = true;
        } else {
            inherited->has_power |= (actions & ACTIONS_NOT_FOR_LEADS) != 0;
            inherited->is_denied |=
                !repository_glob_covers(inherited->owner, grant.glob) &&
                (pattern_refusals_of_subject(context->txn, context->actor, grant.glob) & actions) !=
                    0;
        }
    }
}

static void inherit_group(struct inheritance *inherited, struct bytes name)
{
    struct catalog_txn *txn = inherited->context->txn;
    struct group_record group;
    struct group_subject text;
    struct place place;

    if (catalog_group(txn, name, &group) == OK) {
        inherit_grants(inherited, group.grants);
    }
    PLACE_FOR_EACH(place, txn, subject_of_group(name, &text))
    {
        inherited->is_listed = true;
        inherited->is_listed_outside |=
            !bytes_equal(catalog_owner(txn, OWNED_PIPELINE, place.pipeline), inherited->owner);
    }
}

/* Add all groups of the subject, also through other groups. */
static void inherit_all(struct inheritance *inherited, struct bytes subject)
{
    struct names groups = {.n = 0};

    subject_groups(inherited->context->txn, subject, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        inherit_group(inherited, names_at(&groups, i));
    }
    free(groups.more);
}

static bool check_grants(const struct inheritance *inherited, const struct ownership *setting,
                         struct outcome *outcome)
{
    if (inherited->has_power) {
        return refuse(setting, "it is in a group that grants admin or approve", outcome);
    }
    return !inherited->is_denied ||
           refuse(setting, "it is in a group that grants what a deny rule refuses you", outcome);
}

/* --- robots ----------------------------------------------------------------------------------- */

/* A robot has no vote, so it does not matter which pipelines list its groups. */
bool lead_may_control_robot(const struct command_context *context, const struct ownership *robot,
                            struct outcome *outcome)
{
    struct inheritance inherited = {context, robot->owner};

    if (catalog_is_scanner(context->txn, robot->name)) {
        return refuse(robot, "it is the account of a scanner", outcome);
    }
    inherit_all(&inherited, robot->name);
    return check_grants(&inherited, robot, outcome);
}

/* --- members ---------------------------------------------------------------------------------- */

/* Could the actor vote or approve through this member? A group may contain anybody, now or later.
 */
static bool may_be_actor(const struct command_context *context, struct bytes member)
{
    struct catalog_txn *txn = context->txn;
    struct bytes name;

    return owned_subject(member, &name) == OWNED_GROUP ||
           (!catalog_is_robot(txn, member) &&
            bytes_equal(catalog_person(txn, member), catalog_person(txn, context->actor)));
}

struct moving {
    const struct command_context *context;
    const struct ownership *setting;
    struct outcome *outcome;
    /* The last group that was asked about, because thousands of members may enter the same. */
    struct bytes group;
    struct inheritance inherited;
};

/* entering: the member, or empty if it leaves. */
static bool check_move(struct moving *moving, struct bytes group, struct bytes entering)
{
    const struct ownership *setting = moving->setting;
    struct inheritance *inherited = &moving->inherited;
    struct outcome *outcome = moving->outcome;
    struct group_subject text;

    if (!bytes_equal(group, moving->group)) {
        moving->group = group;
        *inherited = (struct inheritance){moving->context, setting->owner};
        inherit_group(inherited, group);
        inherit_all(inherited, subject_of_group(group, &text));
    }
    if (!check_grants(inherited, setting, outcome)) {
        return false;
    }
    if (setting->kind == OWNED_ROBOT) { /* It was deleted, so it gains and decides nothing. */
        return true;
    }
    if (inherited->has_deny_rule) {
        return refuse(setting, "it is in a group that has a deny rule", outcome);
    }
    if (inherited->is_listed_outside) {
        return refuse(setting, "it is in a group that a pipeline of somebody else lists", outcome);
    }
    if (inherited->is_listed && entering.size > 0 && may_be_actor(moving->context, entering)) {
        return refuse(setting,
                      "its members have a say in a pipeline: a lead can add other people to it, "
                      "but not an own account or a group",
                      outcome);
    }
    return true;
}

static bool has_name(const struct names *names, struct bytes name)
{
    for (size_t i = 0; i < names->n; i++) {
        if (bytes_equal(names_at(names, i), name)) {
            return true;
        }
    }
    return false;
}

/* change: a record of TABLE_MEMBERSHIPS. */
static bool check_member(struct moving *moving, const struct undo_change *change)
{
    struct names before = {.n = 0}, after = {.n = 0};
    bool may_move = true;

    if (change->existed) {
        names_add_list(&before, change->old, SUBJECT_MAX, TABLE_MEMBERSHIPS);
    }
    subject_listing_groups(moving->context->txn, change->key, &after);
    for (size_t i = 0; i < before.n && may_move; i++) {
        may_move = has_name(&after, names_at(&before, i)) ||
                   check_move(moving, names_at(&before, i), BYTES_NONE);
    }
    for (size_t i = 0; i < after.n && may_move; i++) {
        may_move = has_name(&before, names_at(&after, i)) ||
                   check_move(moving, names_at(&after, i), change->key);
    }
    free(before.more);
    free(after.more);
    return may_move;
}

bool lead_may_move_members(const struct command_context *context, const struct ownership *setting,
                           size_t start, struct outcome *outcome)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct moving moving = {context, setting, outcome};
    struct undo_change change;

    for (size_t end = undo->changes.size; end > start && undo_change_at(undo, end, &change);
         end = change.start) {
        if (change.table == TABLE_MEMBERSHIPS && !check_member(&moving, &change)) {
            return false;
        }
    }
    return true;
}

bool lead_may_change_members(const struct command_context *context, const struct ownership *group,
                             struct outcome *outcome)
{
    return check_move(&(struct moving){context, group, outcome}, group->name, BYTES_NONE);
}

bool lead_may_take_group_out(const struct command_context *context, const struct ownership *group,
                             struct outcome *outcome)
{
    struct moving moving = {context, group, outcome};
    struct names outer = {.n = 0};
    struct group_subject text;
    bool may_leave = true;

    subject_listing_groups(context->txn, subject_of_group(group->name, &text), &outer);
    for (size_t i = 0; i < outer.n && may_leave; i++) {
        may_leave = check_move(&moving, names_at(&outer, i), BYTES_NONE);
    }
    free(outer.more);
    return may_leave;
}
