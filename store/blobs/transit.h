#ifndef STORE_BLOBS_TRANSIT_H
#define STORE_BLOBS_TRANSIT_H

#include "store/blobs/blob_store.h"

/* The budget for staging files whose content only passes through this node. It has two parts:
 *
 * - A quarter of the free space mark. This is borrowed from the space that must stay free, and
 *   blob_store_space() still counts it as free. So these files neither refuse a push nor cause an
 *   eviction, and a cache that has filled its disk still has them.
 * - An eighth of the free space above two marks, for large layers on a disk with much room.
 *
 * Except for transit_borrowed(), all calls must come from one thread. */

/* One file's share. All zeros are none. */
struct transit {
    uint64_t size;
    uint64_t written; /* Private. */
};

/* The budget in bytes. It is 0 if less than the mark is free. */
uint64_t transit_budget(struct blob_store *store, uint64_t mark);
/* The bytes of transit files that count as free. */
uint64_t transit_borrowed(struct blob_store *store);
/* The sum of all shares. */
uint64_t transit_reserved(const struct blob_store *store);
/* Reserves size bytes. False: the rest of the budget is smaller. */
[[nodiscard]] bool transit_begin(struct blob_store *store, uint64_t mark, uint64_t size,
                                 struct transit *out);
/* Call before the file grows by this many bytes. Does nothing without a share. */
void transit_grow(struct blob_store *store, struct transit *transit, uint64_t bytes);
/* Returns the share, because the file is removed or becomes a blob. May be called again. */
void transit_end(struct blob_store *store, struct transit *transit);

#endif
