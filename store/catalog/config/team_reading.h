#ifndef STORE_CATALOG_CONFIG_TEAM_READING_H
#define STORE_CATALOG_CONFIG_TEAM_READING_H

#include "base/bytes.h"
#include "store/catalog/owner_table.h"

/* Which settings a team's leads and auditors read: those with the team's owner, and the groups and
 * robots without an owner that concern only the team, such as the group of its leads. */

/* Does the reader have audit on all of the pattern? */
typedef bool (*pattern_is_audited)(const void *reader, struct bytes pattern);

/* Is the setting's owner audited? Without an owner: does it have grants, and are the patterns of
 * all its grants and deny rules audited? False if there is no such setting. */
bool team_reads(struct catalog_txn *txn, enum owned_kind kind, struct bytes name,
                pattern_is_audited is_audited, const void *reader);

#endif
