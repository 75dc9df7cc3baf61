#ifndef PROMOTION_RECORD_SYNCS_H
#define PROMOTION_RECORD_SYNCS_H

#include "base/bytes.h"

/* Finds the latest sync of an image into a repository with one lookup, whoever requested it. Syncs
 * are indexed from LEVEL_12 on, for as long as they are in the history. */

struct catalog_txn;
struct digest;
struct promotion;

/* In apply: call it for each open promotion that is stored. */
void syncs_store(struct catalog_txn *txn, const struct promotion *promotion);
/* In apply: call it for each promotion that is cut from the history. */
void syncs_delete(struct catalog_txn *txn, const struct promotion *promotion);

/* The id of the sync, borrowed from the transaction. Empty: there is none. */
struct bytes sync_find(struct catalog_txn *txn, struct bytes target, const struct digest *digest);

#endif
