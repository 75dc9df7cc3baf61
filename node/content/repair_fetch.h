#ifndef NODE_CONTENT_REPAIR_FETCH_H
#define NODE_CONTENT_REPAIR_FETCH_H

#include "base/digest.h"
#include "base/error.h"
#include "base/piece.h"
#include "node/content/cold.h"
#include "node/core/peers/peers.h"
#include "store/catalog/content/holders.h"

/* Fetches one missing content from its holders in turn, into a separate upload, then verifies and
 * commits it. An interrupted transfer is continued where it stopped, even by a later fetch of the
 * same content. Embedded in its owner. */

struct repair_fetch;
struct repair_parts;
struct transfer_limit;
struct worker;

typedef void (*repair_fetch_cb)(struct repair_fetch *fetch, enum error error, uint64_t bytes);

struct repair_fetch {
    struct transfer_limit *limit; /* Set by the owner before the start. */
    struct repair_parts *parts;   /* The same: where a failed fetch leaves what it has received. */
    uint64_t size;                /* The content's size, which the owner also sets. */
    bool has_object;              /* The same: if no holder gives it, the bucket may. */
    bool can_wait;                /* The same: fetch_can_wait(). */
    /* The same: it is asked after each write to the disk, and false ends the fetch. */
    bool (*is_wanted)(const struct repair_fetch *fetch);
    bool is_put_off;             /* It ended, but is likely to succeed in a moment. */
    bool is_needless;            /* It ended because it was no longer wanted. */
    struct reason write_failure; /* Why it ended, if this node's disk is to blame; else empty. */
    struct reason peer_failure;  /* Why the last request was interrupted; else empty. */
    struct digest digest;
    uint64_t received; /* Bytes received so far, by earlier fetches too. */
    uint64_t as_of_ms; /* After success: the time from which this node has it. */
    /* Private. */
    struct worker *worker;
    uint64_t holders[HOLDERS_MAX];
    size_t n, next;
    size_t n_fruitless; /* Consecutive requests that brought almost nothing. */
    size_t n_wrong;     /* Complete contents with a wrong digest. */
    uint64_t begun_at;  /* Bytes received before the request. */
    struct peer_request request;
    struct cold_fetch cold;
    struct upload *upload;
    struct piece_queue pending;
    struct piece *filling; /* NULL: none. */
    bool is_canceled, is_asking, is_appending, is_paused, is_downloaded;
    bool is_resumed;    /* The upload began with the part of an earlier fetch. */
    enum error status;  /* Result of the disk writes. */
    enum error outcome; /* The result of the last request. */
    repair_fetch_cb cb;
};

/* holders: other members that have it. The callback is never called before this returns. Content
 * that is already here is verified and counts as fetched. */
void repair_fetch_start(struct repair_fetch *fetch, struct worker *worker,
                        const struct digest *digest, const uint64_t *holders, size_t n,
                        repair_fetch_cb cb);
/* Call regularly: resumes a transfer that had reached the limit. */
void repair_fetch_resume(struct repair_fetch *fetch);
/* Ask no more holders; the callback is still called. */
void repair_fetch_cancel(struct repair_fetch *fetch);

#endif
