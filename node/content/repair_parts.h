#ifndef NODE_CONTENT_REPAIR_PARTS_H
#define NODE_CONTENT_REPAIR_PARTS_H

#include "base/digest.h"

#include <uv.h>

/* The beginnings of blobs whose fetches were interrupted, kept so that later fetches continue them.
 * Each part is an upload with an open staging file, and does not survive a restart of the node. Use
 * it only on the thread of its loop. */

struct upload;

constexpr int REPAIR_PARTS_MAX = 32;

struct repair_parts {
    uv_loop_t *loop; /* Set by the owner. Files are removed in its pool; NULL removes at once. */
    size_t n;
    struct repair_part {
        struct digest digest;
        struct upload *upload;
    } items[REPAIR_PARTS_MAX];
};

/* Takes ownership of the upload, which must be idle. The blob must have no part yet. If there are
 * too many parts, the smallest one is discarded. */
void repair_parts_keep(struct repair_parts *parts, const struct digest *digest,
                       struct upload *upload);
/* Removes the blob's part and passes it to the caller. Returns NULL if there is none. */
struct upload *repair_parts_take(struct repair_parts *parts, const struct digest *digest);
/* Returns the bytes in the blob's part, or in all parts if digest is NULL. */
uint64_t repair_parts_bytes(const struct repair_parts *parts, const struct digest *digest);
/* Discards items[i], whose place the last item takes. */
void repair_parts_drop(struct repair_parts *parts, size_t i);
/* Discards parts, the smallest first, until they add up to this many bytes or none is left. The
 * part of spared, which may be NULL, stays. */
void repair_parts_free(struct repair_parts *parts, uint64_t bytes, const struct digest *spared);

#endif
