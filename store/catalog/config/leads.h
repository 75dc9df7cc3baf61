#ifndef STORE_CATALOG_CONFIG_LEADS_H
#define STORE_CATALOG_CONFIG_LEADS_H

#include "base/bytes.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name.h"

/* The rule for all kinds of settings with an owner: the actor of a delegated command must lead the
 * owner's team, and both the old and the new value must lie within the owner. A new setting must
 * fit in the team's share (store/catalog/config/lead_shares.h). */

struct outcome;

/* Only an administrator grants these. */
constexpr unsigned ACTIONS_NOT_FOR_LEADS = ACTION_ADMIN | ACTION_APPROVE;

/* What one value of a setting reaches. Members that are empty reach nothing. */
struct setting_reach {
    struct bytes grants;   /* Packed grants and deny rules. */
    struct bytes patterns; /* A packed array of patterns of repositories. */
    struct bytes pattern;
    const char *reserved; /* Something in it that only an administrator may use, or NULL. */
};

struct setting_change {
    enum owned_kind kind;
    struct bytes name;
    const struct setting_reach *before, *after; /* NULL: the setting does not exist then. */
};

/* A copy of an owner, which outlasts changes of the catalog. */
struct owner {
    char text[NAME_MAX_SIZE + 1]; /* Empty: the cluster. */
};

/* Does the actor have admin on all of the owner, also by the limits of the command's key? False for
 * an empty owner. */
bool actor_leads(const struct command_context *context, struct bytes owner);

/* In apply: find the owner that the setting has after the change. If the command is delegated, also
 * check that its actor may make the change. False: the outcome has failed, with a sentence that
 * tells nothing about a setting of somebody else. */
bool setting_change_check(const struct command_context *context,
                          const struct setting_change *change, struct owner *out,
                          struct outcome *outcome);

/* The part of that check for a lead's deletion that depends on the setting's value. It only reads.
 */
bool setting_deletion_check(struct catalog_txn *txn, const struct ownership *setting,
                            const struct setting_reach *reach, struct outcome *outcome);

/* Fails the outcome with ERROR_DENIED, and returns false. reason continues "only an administrator
 * of the cluster can make this change to group NAME, because ". */
[[gnu::format(printf, 4, 5)]]
bool lead_refuse(struct outcome *outcome, enum owned_kind kind, struct bytes name,
                 const char *reason, ...);

#endif
