#include "store/catalog/config/leads.h"

#include "base/error.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_shares.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name_set.h"
#include "store/catalog/scans/database_guard.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define LEAD_NEEDS "a lead needs admin on all of it, without a deny rule or a narrower key"

bool lead_refuse(struct outcome *outcome, enum owned_kind kind, struct bytes name,
                 const char *reason, ...)
{
    struct reason because;
    va_list args;

    va_start(args, reason);
    vsnprintf(because.text, sizeof because.text, reason, args);
    va_end(args);
    (void)outcome_fail(outcome, ERROR_DENIED,
                       "only an administrator of the cluster can make this change to %s " BYTES_FMT
                       ", because %s",
                       owned_noun(kind), BYTES_ARG(name), because.text);
    return false;
}

/* --- who leads -------------------------------------------------------------------------------- */

/* Empty if the command has no key, or the key has no limits. */
static struct bytes key_limits(const struct command_context *context)
{
    struct login_key key;

    return catalog_key(context->txn, context->key, &key) == OK ? key.limits : BYTES_NONE;
}

bool actor_leads(const struct command_context *context, struct bytes owner)
{
    struct bytes limits = key_limits(context);

    return owner.size > 0 &&
           (limits.size == 0 || (pattern_rights_of_grants(limits, owner) & ACTION_ADMIN) != 0) &&
           (pattern_rights_of_subject(context->txn, context->actor, owner) & ACTION_ADMIN) != 0;
}

/* --- what lies within an owner ---------------------------------------------------------------- */

static enum error check_pattern(struct bytes pattern, struct bytes owner, struct reason *why)
{
    return pattern.size > 0 && pattern.size <= NAME_MAX_SIZE &&
                   repository_glob_covers(owner, pattern)
               ? OK
               : fail(why, ERROR_DENIED, BYTES_FMT " is not within the owner " BYTES_FMT,
                      BYTES_ARG(pattern), BYTES_ARG(owner));
}

static enum error check_grant(struct catalog_txn *txn, const struct grant *grant,
                              struct bytes owner, struct reason *why)
{
    if ((grant->bits & GRANT_DENIES) != 0) {
        return fail(why, ERROR_DENIED, "it has a deny rule");
    }
    if ((grant->bits & ACTIONS_NOT_FOR_LEADS) != 0) {
        return fail(why, ERROR_DENIED, "it grants admin or approve");
    }
    if (check_pattern(grant->glob, owner, why) != OK) {
        return ERROR_DENIED;
    }
    /* A grant for the exact name allows more than the lead's own pattern does. */
    return bytes_find(grant->glob, '*') < 0 && repository_has_database(txn, grant->glob)
               ? fail(why, ERROR_DENIED, BYTES_FMT " has the database of a scanner",
                      BYTES_ARG(grant->glob))
               : OK;
}

static enum error check_within(struct catalog_txn *txn, const struct setting_reach *reach,
                               struct bytes owner, struct reason *why)
{
    struct bytes pattern;
    struct grant grant;

    if (reach->reserved != NULL) {
        return fail(why, ERROR_DENIED, "it has %s", reach->reserved);
    }
    GRANT_FOR_EACH (grant, reach->grants) {
        if (check_grant(txn, &grant, owner, why) != OK) {
            return ERROR_DENIED;
        }
    }
    NAME_FOR_EACH (pattern, reach->patterns) {
        if (check_pattern(pattern, owner, why) != OK) {
            return ERROR_DENIED;
        }
    }
    return reach->pattern.size > 0 ? check_pattern(reach->pattern, owner, why) : OK;
}

/* --- the owner of a new setting --------------------------------------------------------------- */

static void add_admin_patterns(void *patterns, struct bytes, struct bytes grants)
{
    struct reason unused;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN &&
            owner_check_form(grant.glob, &unused) == OK) {
            names_add(patterns, grant.glob);
        }
    }
}

/* If the setting fits none of the actor's patterns, *owner is the first, so that the refusal can
 * say what does not fit. It is borrowed from the transaction. */
static bool find_default(const struct command_context *context, const struct setting_change *change,
                         struct bytes *owner, struct outcome *outcome)
{
    struct names patterns = {.n = 0};
    struct reason unused;
    size_t n_fitting = 0;

    *owner = BYTES_NONE;
    subject_walk(context->txn, context->actor, add_admin_patterns, &patterns);
    add_admin_patterns(&patterns, BYTES_NONE, key_limits(context));
    for (size_t i = 0; i < patterns.n; i++) {
        struct bytes pattern = names_at(&patterns, i);

        if (actor_leads(context, pattern)) {
            bool fits = check_within(context->txn, change->after, pattern, &unused) == OK;

            n_fitting += fits;
            *owner = fits || owner->size == 0 ? pattern : *owner;
        }
    }
    free(patterns.more);
    if (n_fitting > 1) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "%s " BYTES_FMT " fits several patterns on which you have admin: choose "
                           "one with --owner, or with the key owner in a file",
                           owned_noun(change->kind), BYTES_ARG(change->name));
        return false;
    }
    return owner->size > 0 || lead_refuse(outcome, change->kind, change->name,
                                          "you lead no team: a team is a pattern, and " LEAD_NEEDS);
}

/* --- changes ---------------------------------------------------------------------------------- */

static bool has_deny_rule(const struct setting_reach *reach)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, reach != NULL ? reach->grants : BYTES_NONE) {
        if ((grant.bits & GRANT_DENIES) != 0) {
            return true;
        }
    }
    return false;
}

/* stated: NULL if the command states no owner. *owner: the stored one, and then the result. */
static bool check_lead(const struct command_context *context, const struct setting_change *change,
                       const struct bytes *stated, struct bytes *owner, struct outcome *outcome)
{
    /* This comes first, because the new rule may apply to the actor, who then seems no lead. */
    if (has_deny_rule(change->after) && !has_deny_rule(change->before)) {
        return lead_refuse(outcome, change->kind, change->name,
                           "it has a deny rule, and leads cannot set those");
    }
    if (change->before == NULL && stated == NULL) {
        return find_default(context, change, owner, outcome);
    }
    if (change->before == NULL) {
        *owner = *stated;
        return actor_leads(context, *owner) ||
               lead_refuse(outcome, change->kind, change->name,
                           "you do not lead the owner that you specified: " LEAD_NEEDS);
    }
    if (!actor_leads(context, *owner)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "%s " BYTES_FMT " has no owner, or one that you do not lead (" LEAD_NEEDS
                           "): choose another name, or ask an administrator of the cluster",
                           owned_noun(change->kind), BYTES_ARG(change->name));
        return false;
    }
    return stated == NULL || bytes_equal(*stated, *owner) ||
           lead_refuse(outcome, change->kind, change->name, "it would get another owner");
}

static bool check_values(struct catalog_txn *txn, const struct setting_change *change,
                         struct bytes owner, struct outcome *outcome)
{
    struct reason why;

    if (change->after != NULL && check_within(txn, change->after, owner, &why) != OK) {
        return lead_refuse(outcome, change->kind, change->name, "%s", why.text);
    }
    /* The old value comes second, because its refusal quotes it: a new value that grants admin
     * could have made the actor look like a lead. */
    return change->before == NULL || check_within(txn, change->before, owner, &why) == OK ||
           lead_refuse(outcome, change->kind, change->name, "%s", why.text);
}

static bool check_share(const struct command_context *context, const struct setting_change *change,
                        struct bytes owner, struct outcome *outcome)
{
    struct team team;

    if (change->before != NULL) {
        return true;
    }
    team = team_of_lead(context->txn, context->actor, context->key, owner);
    return team_has_room(&team, change->kind, outcome);
}

bool setting_change_check(const struct command_context *context,
                          const struct setting_change *change, struct owner *out,
                          struct outcome *outcome)
{
    struct bytes stated = BYTES_NONE, owner = BYTES_NONE;
    bool is_stated = owner_is_stated(context, change->kind, change->name, &stated);

    out->text[0] = '\0';
    if (change->before == NULL && change->after == NULL) {
        return true;
    }
    outcome->error = owner_check_form(stated, &outcome->why);
    if (outcome->error != OK) {
        return false;
    }
    if (change->before != NULL) {
        owner = catalog_owner(context->txn, change->kind, change->name);
    }
    if (!context->is_delegated) {
        owner = is_stated ? stated : owner;
    } else if (!check_lead(context, change, is_stated ? &stated : NULL, &owner, outcome) ||
               !check_values(context->txn, change, owner, outcome) ||
               !check_share(context, change, owner, outcome)) {
        return false;
    }
    snprintf(out->text, sizeof out->text, BYTES_FMT, BYTES_ARG(owner));
    return true;
}

bool setting_deletion_check(struct catalog_txn *txn, const struct ownership *setting,
                            const struct setting_reach *reach, struct outcome *outcome)
{
    return check_values(txn, &(struct setting_change){setting->kind, setting->name, reach},
                        setting->owner, outcome);
}
