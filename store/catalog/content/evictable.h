#ifndef STORE_CATALOG_CONTENT_EVICTABLE_H
#define STORE_CATALOG_CONTENT_EVICTABLE_H

#include "base/bytes.h"

/* The usage of remotes and caches (store/catalog/content/caches.h), which can be evicted for a
 * quota. */

struct catalog_txn;
struct usage;

/* The usage of all repositories of the remote. */
void catalog_remote_usage(struct catalog_txn *txn, struct bytes name, struct usage *out);
/* Can images of the repository be evicted? */
bool repository_is_evictable(struct catalog_txn *txn, struct bytes repository);
/* Can the pattern match such repositories? A quick check by its first part, and for any caches. */
bool evictable_may_match(struct catalog_txn *txn, struct bytes glob);
/* The usage of such repositories that match, without blobs that no manifest names. Only for
 * apply below LEVEL_7: it counts images that must stay, unlike freeable_usage(). */
struct usage evictable_usage(struct catalog_txn *txn, struct bytes glob);

#endif
