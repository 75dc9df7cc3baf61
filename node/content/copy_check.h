#ifndef NODE_CONTENT_COPY_CHECK_H
#define NODE_CONTENT_COPY_CHECK_H

#include "base/digest.h"
#include "base/error.h"
#include "base/pool.h"

#include <stdint.h>

/* Reads this node's copy of a blob, because another copy is about to be given up for it, or
 * because a promotion relies on it. A copy that is missing or damaged is reported to the repair. On
 * any worker.
 *
 * Members ask for it with GET /internal/v1/blobs/DIGEST/check, and add ?quick=SIZE for a quick
 * check. The answer is 204 for a good copy. */

struct blob_scan;
struct blob_store;
struct worker;

/* Kept by its owner until the callback. */
struct copy_check {
    struct worker *worker;
    struct digest digest;
    /* 0: hash all of the file, from the disk. Otherwise the size that it must have; then only its
     * last chunk is compared with its sum. */
    uint64_t quick_size;
    /* Asked between the steps of a long check. False: it ends with ERROR_CANCELED. */
    bool (*is_wanted)(struct copy_check *check);
    /* Never called before copy_check_start() returns. OK: the copy is good. */
    void (*cb)(struct copy_check *check, enum error error);
    /* Private. */
    struct pool_work work;
    struct blob_scan *scan;
    enum error error;
    bool is_done;
};

void copy_check_start(struct copy_check *check);

/* Does the file have this size in bytes, and a good last chunk? It blocks, so call it in the pool.
 * It reports nothing to the repair: follow a failure with copy_check_start(). */
bool copy_has_good_end(struct blob_store *blobs, const struct digest *digest, uint64_t wanted_size);

#endif
