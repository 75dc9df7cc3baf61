#ifndef STORE_CATALOG_NEWCOMERS_H
#define STORE_CATALOG_NEWCOMERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* From LEVEL_VERIFIED on, a member that enlarges the cluster is a newcomer until it first announces
 * its level, which it does once it has applied the log up to its own join. A newcomer does not
 * raise the number of copies that a push needs, so a join that is never finished stops no push.
 *
 * A member that replaces an established one is never a newcomer, and an established member never
 * becomes one: no join lowers that number. */

struct catalog_txn;

/* The number of members that are not newcomers, but at least 1 if there is any member. */
size_t catalog_established_members(struct catalog_txn *txn);

/* --- for the catalog's own files -------------------------------------------------------------- */

bool newcomer_is(struct catalog_txn *txn, uint64_t id);
/* id is a new member. Does nothing below LEVEL_VERIFIED. */
void newcomer_add(struct catalog_txn *txn, uint64_t id);
/* The member has announced itself, or left. Does nothing unless it is a newcomer. */
void newcomer_remove(struct catalog_txn *txn, uint64_t id);

#endif
