#ifndef STORE_CATALOG_CONTENT_MOVEMENT_H
#define STORE_CATALOG_CONTENT_MOVEMENT_H

#include "store/catalog/content/replication.h"

/* Estimates what another placement of the same members would cost. The result counts each copy that
 * a member would have to fetch, and does not have to fetch now. copies is the cluster's setting.
 * Like the counts in store/catalog/content/replication.h, it takes one step per group of content.
 */
struct blobs_count catalog_count_movement(struct catalog_txn *txn, const struct placement *future,
                                          unsigned copies);

#endif
