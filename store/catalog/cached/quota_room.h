#ifndef STORE_CATALOG_CACHED_QUOTA_ROOM_H
#define STORE_CATALOG_CACHED_QUOTA_ROOM_H

#include "base/bytes.h"
#include "base/error.h"

/* Checks of quotas before a push, which count on the room that evictions could make. */

struct catalog_txn;
struct digest;
struct reference;

/* Would a quota refuse this many more bytes? ERROR_DENIED, with the refusal's sentence. An early
 * check that saves work and limits unnamed content; apply checks the rest. Content that the
 * repository already links needs no space. digest NULL: not known yet; then only content that is
 * too large to be there already is refused. now_ms: the log's time, for leases. */
enum error catalog_quota_room(struct catalog_txn *txn, struct bytes repository,
                              const struct digest *digest, uint64_t size, uint64_t now_ms,
                              struct reason *why);

/* The same for a new manifest of this size: with it, the blobs that it refers to begin to count. */
enum error catalog_quota_manifest_room(struct catalog_txn *txn, struct bytes repository,
                                       uint64_t size, const struct reference *references, size_t n,
                                       uint64_t now_ms, struct reason *why);

#endif
