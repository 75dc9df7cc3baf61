#ifndef STORE_CATALOG_CONFIG_LEAD_SHARES_H
#define STORE_CATALOG_CONFIG_LEAD_SHARES_H

#include "base/bytes.h"
#include "store/catalog/owner_table.h"

#include <stddef.h>

/* Leads get only a share of each limit of the cluster, so that one team cannot stop the others.
 * Administrators are not bound by shares, but what they give to a team counts for it. A team that
 * is beyond a share can still change and delete what it has.
 *
 * These numbers decide about entries of the log, so changing one needs a feature level. */

constexpr unsigned TEAM_WEBHOOKS_MAX = 10;
constexpr unsigned TEAM_RETENTION_RULES_MAX = 20;
constexpr unsigned TEAM_EXCEPTIONS_MAX = 50;
constexpr unsigned TEAM_PENDING_CHANGES_MAX = 50;
constexpr unsigned TEAM_GROUPS_NESTED_MAX = 25; /* Groups that its groups list as members. */
constexpr unsigned TEAM_GROUPS_OF_MAX = 16;     /* Its groups that list the same member. */

struct command_context;
struct outcome;

/* All settings whose owners lie within a pattern. */
struct team {
    struct catalog_txn *txn;
    struct bytes pattern; /* Borrowed from the transaction, or from the owner. */
};

/* The team that pays for a lead's setting with this owner. A lead may state any narrower owner, so
 * it is the narrowest pattern around the owner on which the lead was granted admin. key: the hash
 * of the lead's key, or empty. Its limits stand in for the grants of an administrator. */
struct team team_of_lead(struct catalog_txn *txn, struct bytes lead, struct bytes key,
                         struct bytes owner);
bool team_has_owner(const struct team *team, struct bytes owner);

/* In apply. False: the outcome has failed, and says what to do. */

/* May the team get one more setting of this kind? Call it before the owner is stored. */
bool team_has_room(const struct team *team, enum owned_kind kind, struct outcome *outcome);
/* Check the members that a command has added to a group with this owner, which need not be stored
 * yet. start: the size of the undo records before the command. */
bool team_may_add_members(const struct command_context *context, const struct ownership *group,
                          size_t start, struct outcome *outcome);

#endif
