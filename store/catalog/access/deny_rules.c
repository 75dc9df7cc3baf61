/*   TABLE_KEPT_DENY_RULES  name of a deleted user -> a packed list of deny rules */

#include "store/catalog/access/deny_rules.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/level.h"
#include "store/catalog/name_set.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned KEPT_MAX = 128; /* As many deny rules as the API accepts for one user. */

void deny_rules_revoke_command(struct bytes subject, const struct grant *rule, struct reason *out)
{
    struct buffer actions;

    buffer_init(&actions, sizeof out->text);
#define PRINT_ACTION(name, action)                                                                 \
    if ((rule->bits & (action)) != 0) {                                                            \
        buffer_print(&actions, "%s" name, actions.size > 0 ? "," : "");                            \
    }
    ACTION_NAMES(PRINT_ACTION)
#undef PRINT_ACTION
    reason_set(out, "`caisson access revoke " BYTES_FMT " '%s:" BYTES_FMT "' --deny`",
               BYTES_ARG(subject), buffer_string(&actions), BYTES_ARG(rule->glob));
    buffer_release(&actions);
}

/* --- renaming --------------------------------------------------------------------------------- */

/* A deny rule in the subject's own list that refuses something at `from` which the
 * subject could do at `to`; its glob is empty if there is none. may_gain: assume that the subject
 * has every grant, because its rights can change without an administrator. */
static struct grant rule_left(struct catalog_txn *txn, struct bytes subject, struct bytes grants,
                              bool may_gain, struct bytes from, struct bytes to)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) != 0 && rights_match(grant.glob, grant.bits, from)) {
            struct rights after = subject_rights(txn, subject, to);
            struct rights rule = {.denied = grant.bits & ACTIONS_ALL};

            if (may_gain) {
                rights_add(&after, grants, to);
                after.allowed = ACTIONS_ALL;
            }
            rule.is_administrator = after.is_administrator;
            if ((rights_refused(&rule) & rights_settle(&after)) != 0) {
                return grant;
            }
        }
    }
    return (struct grant){};
}

static enum error refuse_rename(struct catalog_txn *txn, struct bytes subject,
                                const struct grant *rule, struct bytes to, struct reason *why)
{
    struct reason command = {"caisson access revoke --deny"};

    if (catalog_level(txn) >= LEVEL_12) { /* The sentence is part of the command's result. */
        deny_rules_revoke_command(subject, rule, &command);
    }
    return fail(why, ERROR_DENIED,
                "the deny rule of " BYTES_FMT " for " BYTES_FMT " would not apply to " BYTES_FMT
                ": first add one for the new name with caisson access deny, or remove it with %s",
                BYTES_ARG(subject), BYTES_ARG(rule->glob), BYTES_ARG(to), command.text);
}

enum error deny_rules_check_rename(struct catalog_txn *txn, struct bytes from, struct bytes to,
                                   struct reason *why)
{
    struct user_record user;

    TABLE_FOR_EACH (row, txn, TABLE_GROUPS) {
        bool is_anonymous = bytes_equal_string(row.key, SUBJECT_ANONYMOUS);
        struct group_subject text;
        struct bytes subject = is_anonymous ? row.key : subject_of_group(row.key, &text);
        struct group_record group;
        struct grant rule;

        group_unpack(row.key, row.value, &group);
        /* A group can have members who have not logged in yet. */
        rule = rule_left(txn, subject, group.grants, !is_anonymous, from, to);
        if (rule.glob.size > 0) {
            return refuse_rename(txn, subject, &rule, to, why);
        }
    }
    USER_FOR_EACH (user, txn) {
        /* A disabled user has no rights now, but can be enabled again. */
        struct grant rule = rule_left(txn, user.name, user.bindings, user.is_blocked, from, to);

        if (rule.glob.size > 0) {
            return refuse_rename(txn, user.name, &rule, to, why);
        }
    }
    return OK;
}

/* --- the deny rules of a subject -------------------------------------------------------------- */

struct rules {
    struct grant items[KEPT_MAX]; /* Borrowed from the transaction. */
    size_t n;
    bool is_cut;
};

static void add_rules(void *data, struct bytes through, struct bytes grants)
{
    struct rules *rules = data;
    struct grant grant;

    GRANT_FOR_EACH (grant, bytes_equal_string(through, SUBJECT_ANONYMOUS) ? BYTES_NONE : grants) {
        if ((grant.bits & GRANT_DENIES) != 0 && rules->n < KEPT_MAX) {
            rules->items[rules->n++] = grant;
        } else if ((grant.bits & GRANT_DENIES) != 0) {
            rules->is_cut = true;
        }
    }
}

/* --- groups that lose members ----------------------------------------------------------------- */

static bool loses_members(const json_t *change)
{
    const json_t *after = json_object_get(change, "after");
    json_t *list;
    const char *key;

    json_object_foreach(json_object_get(change, "before"), key, list)
    {
        for (size_t i = 0; strcmp(key, "grants") != 0 && i < json_array_size(list); i++) {
            if (!json_list_has(json_object_get(after, key), json_bytes(json_array_get(list, i)))) {
                return true;
            }
        }
    }
    return false;
}

static bool is_about(const json_t *change, const char *kind)
{
    return bytes_equal_string(json_member_bytes(change, "kind"), kind);
}

void deny_rules_warn(struct catalog_txn *before, const json_t *difference, json_t *warnings)
{
    const json_t *changes = json_object_get(difference, "changes");
    bool deletes_account = false;
    const json_t *change;
    size_t i;

    json_array_foreach(changes, i, change)
    {
        deletes_account |=
            json_is_null(json_object_get(change, "after")) &&
            (is_about(change, "user") || is_about(change, "robot") || is_about(change, "trust"));
    }
    json_array_foreach(changes, i, change)
    {
        struct rules rules = {.n = 0};
        struct bytes name = json_member_bytes(change, "name");
        struct group_subject text;

        /* A deleted account leaves its groups, but gains nothing by that. */
        if (is_about(change, "group") && loses_members(change) &&
            (!deletes_account || json_is_null(json_object_get(change, "after")))) {
            subject_walk(before, subject_of_group(name, &text), add_rules, &rules);
        }
        if (rules.n > 0) {
            json_array_append_new(
                warnings,
                json_sprintf("the deny rule for " BYTES_FMT "%s no longer applies to those who "
                             "leave " SUBJECT_GROUP BYTES_FMT ", so they may gain access",
                             BYTES_ARG(rules.items[0].glob),
                             rules.n > 1 ? ", like the others," : "", BYTES_ARG(name)));
        }
    }
}

/* --- deleted users ---------------------------------------------------------------------------- */

static bool has_provider(struct catalog_txn *txn, struct bytes name)
{
    struct external_identity person;

    EXTERNAL_IDENTITY_FOR_EACH (person, txn, name) {
        return true;
    }
    return false;
}

void deny_rules_keep(struct catalog_txn *txn, const struct user_record *user)
{
    struct names groups = {.n = 0};
    struct rules rules = {.n = 0};
    struct buffer packed;

    if (replays_below(txn, LEVEL_9) || !has_provider(txn, user->name)) {
        return;
    }
    add_rules(&rules, BYTES_NONE, user->bindings);
    /* The new account gets back the groups that come from its provider, but not these. */
    subject_listing_groups(txn, user->name, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        struct group_subject text;

        subject_walk(txn, subject_of_group(names_at(&groups, i), &text), add_rules, &rules);
    }
    free(groups.more);
    if (rules.is_cut) { /* Dropping some would give access. */
        rules = (struct rules){{{BYTES_LITERAL("**"), ACTION_ADMIN | GRANT_DENIES}}, 1, false};
    }
    buffer_init(&packed, GRANTS_SIZE_MAX);
    pack_array(&packed, rules.n);
    for (size_t i = 0; i < rules.n; i++) {
        pack_array(&packed, 2);
        pack_string(&packed, rules.items[i].glob);
        pack_uint(&packed, rules.items[i].bits);
    }
    CHECK(buffer_status(&packed) == OK);
    if (rules.n > 0) {
        table_put(txn, TABLE_KEPT_DENY_RULES, user->name, buffer_view(&packed));
    }
    buffer_release(&packed);
}

void deny_rules_take(struct catalog_txn *txn, struct bytes name, struct buffer *out)
{
    struct bytes rules;

    buffer_append(out,
                  table_get(txn, TABLE_KEPT_DENY_RULES, name, &rules) == OK ? rules : NO_GRANTS);
    (void)table_delete(txn, TABLE_KEPT_DENY_RULES, name);
}
