#ifndef NODE_CONTENT_FAILING_SHARDS_H
#define NODE_CONTENT_FAILING_SHARDS_H

#include "store/blobs/blob_store.h"

#include <stdint.h>

/* The directories of blobs in which the flusher (node/content/flusher.h) could not write a file.
 * Their content must not fill its rounds, so it is left out, except for one blob of each directory
 * every FAILING_RETRY_MS. The blobs take turns, since the fault may concern only one name. Starts
 * as zeros. Pure. */

struct small_blob;

constexpr unsigned FAILING_RETRY_MS = 1000;

struct failing_shards {
    /* Private. */
    uint32_t n_waiting[BLOB_SHARDS]; /* Blobs at its last failure; 0: it does not fail. */
    uint32_t n_offered[BLOB_SHARDS]; /* In this round. */
    uint32_t turn;
    uint64_t retry_ms;
    bool is_retry; /* This round tries the failing ones. */
};

/* Begin a round. now_ms: monotonic. */
void failing_shards_begin(struct failing_shards *shards, uint64_t now_ms);
/* Should this round write the blob? Ask once for each that needs a file, in a steady order. */
bool failing_shards_admit(struct failing_shards *shards, const struct digest *digest);
/* End the round, with the results for the admitted blobs. Returns whether any directory fails. */
bool failing_shards_end(struct failing_shards *shards, const struct small_blob *blobs, size_t n,
                        uint64_t now_ms);

#endif
