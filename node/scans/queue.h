#ifndef NODE_SCANS_QUEUE_H
#define NODE_SCANS_QUEUE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "node/scans/line.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Decides which image is scanned next, and by which scan worker. The catalog determines which
 * images need a scan (node/scans/need.h). The queue only caches that in the leader's memory,
 * together with the claims and the scan workers. A new leader rebuilds the queue, so a scan may
 * run twice, but none is lost.
 *
 * Each node has one queue, worker->upkeep->scans, which any thread may use. It is empty unless
 * the node is the leader, so requests are first forwarded to the leader (goes_to_leader() in
 * node/http/handler/at_leader.h). All times use the log's clock (agreed_time_ms()). */

struct scheduler_view;
struct scan_queue;
struct worker;

/* Call it on the first worker's thread, or before its loop runs. */
struct scan_queue *scan_queue_open(struct worker *worker);
/* Call this on the first worker's thread. The loop calls closed_cb. Other threads may still use
 * the queue. */
void scan_queue_close(struct scan_queue *queue, void (*closed_cb)(void *data), void *data);
/* Frees the queue. Call this after all worker threads have stopped. */
void scan_queue_release(struct scan_queue *queue);

/* --- claims ----------------------------------------------------------------------------------- */

/* Returns true if a worker of the scanner has claimed this image and the claim has not expired. */
bool scan_queue_is_claimed(struct scan_queue *queue, struct bytes scanner,
                           const struct digest *digest);
/* Removes the image from the queue, whether or not it is claimed. Call this once a result, an
 * unchanged result ("same") or a failure is in the catalog. */
void scan_queue_done(struct scan_queue *queue, struct bytes scanner, const struct digest *digest);
/* Reports that a worker has given up its claim. Returns the number of consecutive failed
 * attempts, or 0 if there was no claim. Below SCAN_TRIES, the image is queued again behind
 * others. Otherwise the caller must record the failure and call scan_queue_done(), and the claim
 * remains until then. */
unsigned scan_queue_fail(struct scan_queue *queue, struct bytes scanner,
                         const struct digest *digest);

/* --- how long it takes ------------------------------------------------------------------------ */

struct scan_place {
    /* This node is the leader and the scanner receives jobs. Otherwise all fields are zero. */
    bool is_known;
    bool is_running;   /* A worker has the image. */
    uint64_t position; /* 1 if the image is next. 0 if it is being scanned or is not queued. */
    uint64_t wait_ms;  /* The estimated time until its result, or 0 if there is no estimate. */
    uint64_t asked_ms; /* When a worker last asked this leader for a job, or 0 if none has. */
    /* The time since which no worker has asked for a job. It is 0 unless that was at least
     * SCAN_ABSENT_MS ago, or no worker has ever asked. */
    uint64_t absent_since_ms;
};

/* --- for the routes that hand out and show the work ------------------------------------------- */

/* Access to the queue. scan_queue_enter() locks the queue and brings it up to date. Call
 * scan_queue_leave() before waiting for anything. */
struct scan_visit {
    struct scan_queue *queue;
    struct catalog_txn txn;
    uint64_t now_ms;
    bool is_leader;
    bool has_changes; /* Some changes of the catalog have not been processed yet. */
};

void scan_queue_enter(struct scan_queue *queue, struct scan_visit *visit);
void scan_queue_leave(struct scan_visit *visit);
/* Gets the scanner's scheduler (node/scans/scheduler.h), which is valid during the visit. Returns
 * false if this node is not the leader, or if there is no such scanner with a tool. */
bool scan_visit_view(struct scan_visit *visit, struct bytes scanner, struct scheduler_view *out);
/* Returns an image's place in the queue. digest must be that of a runnable image, not of an
 * index. Pass NULL to get only the information about workers. */
struct scan_place scan_view_place(const struct scheduler_view *view, const struct digest *digest);

#endif
