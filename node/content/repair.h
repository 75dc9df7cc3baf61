#ifndef NODE_CONTENT_REPAIR_H
#define NODE_CONTENT_REPAIR_H

#include "base/error.h"

#include <stdint.h>

/* Fetches the content that this node should have according to the catalog, but lacks: gets it from
 * a holder, verifies its digest, stores it, and reports it to the log in batches (blob.holders).
 * One per node, on the loop of worker 0. A failed fetch is retried at the next walk. */

struct digest;
struct repair;
struct worker;

constexpr int REPAIR_BATCH_MAX = 256;
constexpr int REPAIR_AFTER_PUSH_MS = 500;

struct repair_options {
    struct worker *worker;
    uint64_t interval_ms;           /* Interval of walks; 0: 1,000. */
    unsigned concurrency;           /* Fetches at a time; 0: 4. */
    uint64_t bytes_per_second;      /* 0: unlimited. */
    uint64_t move_bytes_per_second; /* The same for content with enough copies elsewhere. */
    uint64_t free_min;              /* Free disk space that a fetch must leave. */
};

struct repair *repair_open(const struct repair_options *options);
/* Change the rates of the options. Call on worker 0. */
void repair_set_rates(struct repair *repair, uint64_t bytes_per_second,
                      uint64_t move_bytes_per_second);
/* From any thread: stop proposing, since the node is shutting down. */
void repair_stop_proposing(struct repair *repair);
void repair_close(struct repair *repair, void (*closed_cb)(void *data), void *data);

/* From any thread: report that node has a durable copy which the log does not know yet (it was
 * finished after the client was answered). Proposed with the next batch. as_of_ms:
 * copy_time_begin(), from before the copy was made. */
void repair_note_holder(struct repair *repair, uint64_t node, const struct digest *digest,
                        uint64_t as_of_ms);

/* On worker 0: this node could not write the file of that content. The status says why, until the
 * node holds the content or no longer should. */
void repair_note_write_failure(struct repair *repair, const struct digest *digest,
                               const struct reason *why);

/* From any thread: a local copy is missing or bad (and now in quarantine/). If the log lists this
 * node as a holder, this is corrected first; then the content is fetched, if it belongs here. */
void repair_request(struct repair *repair, const struct digest *digest);
/* From any thread: a peer has asked for a copy that is missing. This only corrects the log, and
 * leaves the fetch to the next walk. Otherwise two holders that both lack the file would keep
 * asking each other for it. */
void repair_note_missing(struct repair *repair, const struct digest *digest);
/* From any thread: fetch content that was just pushed to enough other members. Its client
 * may push more, so this copy waits for REPAIR_AFTER_PUSH_MS, or the next walk. */
void repair_request_pushed(struct repair *repair, const struct digest *digest);

/* From any thread: says whether missing files may be on a disk that is not mounted yet. While they
 * may, the repair fetches them, but does not remove what may be the last copy from the log. */
void repair_expect_disk(struct repair *repair, bool is_expected);

/* What the search for missing files has found: node/content/upkeep/file_watch.h. */
struct file_findings {
    bool is_unchecked;  /* The first search since the start has not ended. */
    uint64_t n_missing; /* Files that the log lists for this node, and that it lacks. */
};

/* From any thread: sets the findings in the status. */
void repair_note_findings(struct repair *repair, struct file_findings findings);

/* From any thread: is the queue so long that further requests may be dropped? A search for missing
 * content should then pause. */
bool repair_is_behind(struct repair *repair);

struct repair_status {
    /* Content that lacks copies, of which this node should get one. */
    uint64_t missing, missing_bytes;
    uint64_t moving, moving_bytes; /* Content with enough copies that belongs here. */
    uint64_t lost;                 /* Blobs without any copy. */
    uint64_t bytes_per_second;     /* Over the last seconds. */
    uint64_t fetched, failed, fetched_bytes;
    bool is_full; /* Fetches wait for disk space. */
    struct file_findings files;
    struct reason write_failure; /* Why a copy cannot be stored here; empty: none is known. */
};

/* From any thread. */
void repair_status(struct repair *repair, struct repair_status *out);

#endif
