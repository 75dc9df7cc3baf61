#ifndef STORE_CATALOG_NEWCOMERS_H
#define STORE_CATALOG_NEWCOMERS_H

#include "store/catalog/members.h"

/* From LEVEL_8 on, a member that enlarges the cluster is a newcomer until it first announces
 * its level, which it does once it has applied the log up to its own join. A newcomer does not
 * raise the number of copies that a push needs, so a join that is never finished stops no push.
 *
 * A member that replaces an established one is never a newcomer, and an established member never
 * becomes one: no join lowers that number. */

struct catalog_txn;

/* The number of members of the active site that are not newcomers, but at least 1 if there is any
 * member. */
size_t catalog_established_members(struct catalog_txn *txn);
/* Writes the ids of the members that should vote and are not newcomers, and returns their number.
 */
size_t catalog_established_voters(struct catalog_txn *txn, uint64_t out[MEMBERS_MAX]);
/* Writes the ids of the newcomers, and returns their number. */
size_t catalog_newcomers(struct catalog_txn *txn, uint64_t out[MEMBERS_MAX]);

/* --- for the catalog's own files -------------------------------------------------------------- */

bool newcomer_is(struct catalog_txn *txn, uint64_t id);
/* id is a new member. Does nothing below LEVEL_8. */
void newcomer_add(struct catalog_txn *txn, uint64_t id);
/* The member has announced itself, or left. Does nothing unless it is a newcomer. */
void newcomer_remove(struct catalog_txn *txn, uint64_t id);

#endif
