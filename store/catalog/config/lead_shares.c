#include "store/catalog/config/lead_shares.h"

#include "store/catalog/access/groups.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* --- teams ------------------------------------------------------------------------------------ */

struct narrowing {
    struct bytes owner, pattern;
};

static void narrow(void *data, struct bytes, struct bytes grants)
{
    struct narrowing *found = data;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN &&
            grant.glob.size <= NAME_MAX_SIZE && repository_glob_covers(grant.glob, found->owner) &&
            (found->pattern.size == 0 || repository_glob_covers(found->pattern, grant.glob))) {
            found->pattern = grant.glob;
        }
    }
}

struct team team_of_lead(struct catalog_txn *txn, struct bytes lead, struct bytes key,
                         struct bytes owner)
{
    struct narrowing found = {.owner = owner};
    struct login_key limited;

    if (!subject_rights(txn, lead, BYTES_NONE).is_administrator) {
        subject_walk(txn, lead, narrow, &found);
    } else if (catalog_key(txn, key, &limited) == OK) {
        narrow(&found, BYTES_NONE, limited.limits);
    }
    return (struct team){txn, found.pattern.size > 0 ? found.pattern : owner};
}

bool team_has_owner(const struct team *team, struct bytes owner)
{
    return owner.size > 0 && repository_glob_covers(team->pattern, owner);
}

/* --- settings --------------------------------------------------------------------------------- */

static const struct {
    unsigned most; /* 0: the cluster has no limit either. */
    const char *plural, *advice;
} shares[OWNED_PIPELINE + 1] = {
    [OWNED_WEBHOOK] = {TEAM_WEBHOOKS_MAX, "webhooks", "delete one"},
    [OWNED_RETENTION] = {TEAM_RETENTION_RULES_MAX, "retention rules", "delete or combine some"},
    [OWNED_EXCEPTION] = {TEAM_EXCEPTIONS_MAX, "exceptions", "delete expired ones"},
};

bool team_has_room(const struct team *team, enum owned_kind kind, struct outcome *outcome)
{
    size_t n = 0;

    if (shares[kind].most == 0) {
        return true;
    }
    ROW_FOR_EACH (row, owner_table_cursor(team->txn, kind)) {
        const struct ownership setting = ownership_unpack(row.key, row.value);

        /* The owner of a setting that this bundle has deleted stays until the bundle's end. */
        n += team_has_owner(team, setting.owner) && owned_exists(team->txn, kind, setting.name);
    }
    if (n >= shares[kind].most) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "the team " BYTES_FMT " has %zu %s, and its leads can create up to %u: "
                           "%s, or ask an administrator of the cluster to create this one",
                           BYTES_ARG(team->pattern), n, shares[kind].plural, shares[kind].most,
                           shares[kind].advice);
    }
    return n < shares[kind].most;
}

/* --- members ---------------------------------------------------------------------------------- */

/* value: the subject's record of TABLE_MEMBERSHIPS. The changed group is the team's in any case. */
static size_t count_groups(const struct team *team, struct bytes changed, struct bytes value)
{
    struct bytes group;
    size_t n = 0;

    NAME_FOR_EACH (group, value) {
        n += bytes_equal(group, changed) ||
             team_has_owner(team, catalog_owner(team->txn, OWNED_GROUP, group));
    }
    return n;
}

static size_t count_nested(const struct team *team, struct bytes changed)
{
    size_t n = 0;

    ROW_FOR_EACH (row,
                  table_cursor_under(team->txn, TABLE_MEMBERSHIPS, BYTES_LITERAL(SUBJECT_GROUP))) {
        n += count_groups(team, changed, row.value);
    }
    return n;
}

static bool has_name(struct bytes list, struct bytes wanted)
{
    struct bytes name;

    NAME_FOR_EACH (name, list) {
        if (bytes_equal(name, wanted)) {
            return true;
        }
    }
    return false;
}

bool team_may_add_members(const struct command_context *context, const struct ownership *group,
                          size_t start, struct outcome *outcome)
{
    const struct team team = team_of_lead(context->txn, context->actor, context->key, group->owner);
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;
    bool has_nested = false;
    struct bytes value;

    for (size_t end = undo->changes.size; end > start && undo_change_at(undo, end, &change);
         end = change.start) {
        if (change.table != TABLE_MEMBERSHIPS ||
            table_get(context->txn, TABLE_MEMBERSHIPS, change.key, &value) != OK ||
            !has_name(value, group->name) ||
            (change.existed && has_name(change.old, group->name))) {
            continue;
        }
        if (count_groups(&team, group->name, value) > TEAM_GROUPS_OF_MAX) {
            (void)outcome_fail(
                outcome, ERROR_DENIED,
                "leads can put " BYTES_FMT " in up to %u groups of the team " BYTES_FMT
                ": remove it from another one, or ask an administrator of the cluster",
                BYTES_ARG(change.key), TEAM_GROUPS_OF_MAX, BYTES_ARG(team.pattern));
            return false;
        }
        has_nested |= bytes_starts_with(change.key, BYTES_LITERAL(SUBJECT_GROUP));
    }
    if (has_nested && count_nested(&team, group->name) > TEAM_GROUPS_NESTED_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "leads can put up to %u groups in the groups of the team " BYTES_FMT
                           ": add users directly, or ask an administrator of the cluster",
                           TEAM_GROUPS_NESTED_MAX, BYTES_ARG(team.pattern));
        return false;
    }
    return true;
}
