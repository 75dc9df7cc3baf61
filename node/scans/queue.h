#ifndef NODE_SCANS_QUEUE_H
#define NODE_SCANS_QUEUE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "node/scans/line.h"
#include "store/catalog/table.h"

#include <stdbool.h>
#include <stdint.h>

/* Which image is scanned next, and by which worker. What needs a scan follows from the catalog
 * (node/scans/need.h); the queue only remembers it, in the leader's memory, with the claims and the
 * workers. A new leader finds it all again, so a scan may run twice, but none is lost.
 *
 * A node has one, worker->upkeep->scans. Any thread may call it. It is empty unless the node leads,
 * so requests go there first (goes_to_leader(), node/http/handler/at_leader.h). Times are the log's
 * (agreed_time_ms()). */

struct scan_desk;
struct scan_queue;
struct worker;

/* Call it on the first worker's thread, or before its loop runs. */
struct scan_queue *scan_queue_open(struct worker *worker);
/* Call it on that thread; closed_cb comes from the loop. Other threads may still use the queue. */
void scan_queue_close(struct scan_queue *queue, void (*closed_cb)(void *data), void *data);
/* Once all workers have ended. */
void scan_queue_release(struct scan_queue *queue);

/* --- claims ----------------------------------------------------------------------------------- */

/* Has a worker of the scanner been given this image, and is its time not over? */
bool scan_queue_is_claimed(struct scan_queue *queue, struct bytes scanner,
                           const struct digest *digest);
/* A result, "same" or a failure is in the catalog: the image waits no longer. It need not be
 * claimed. */
void scan_queue_done(struct scan_queue *queue, struct bytes scanner, const struct digest *digest);
/* A worker gives up its claim. Returns the number of tries that have failed in a row; 0: there was
 * no claim. Below SCAN_TRIES the image waits again, behind others. Otherwise the caller records the
 * failure and calls scan_queue_done(); until then the claim stays. */
unsigned scan_queue_fail(struct scan_queue *queue, struct bytes scanner,
                         const struct digest *digest);

/* --- how long it takes ------------------------------------------------------------------------ */

struct scan_place {
    bool is_known;     /* This node leads, and the scanner gets jobs. Otherwise all is zero. */
    bool is_running;   /* A worker has the image. */
    uint64_t position; /* 1: it is next; 0: it is running, or does not wait. */
    uint64_t wait_ms;  /* An estimate of the time until its result; 0: there is none. */
    uint64_t asked_ms; /* When a worker last asked this leader; 0: none has. */
    /* Since when no worker has asked, if that is SCAN_ABSENT_MS ago or none has at all; else 0. */
    uint64_t absent_since_ms;
};

/* --- for the routes that hand out and show the work ------------------------------------------- */

/* The queue, locked and brought up to date. Leave it before anything waits. */
struct scan_visit {
    struct scan_queue *queue;
    struct catalog_txn txn;
    uint64_t now_ms;
    bool is_leader;
    bool has_changes; /* Not all changes of the catalog have been looked at yet. */
};

void scan_queue_enter(struct scan_queue *queue, struct scan_visit *visit);
void scan_queue_leave(struct scan_visit *visit);
/* The scanner's roster (node/scans/roster.h) during the visit. False: this node does not lead, or
 * there is no such scanner with a tool. */
bool scan_visit_desk(struct scan_visit *visit, struct bytes scanner, struct scan_desk *out);
/* digest: of a runnable image, not of an index; NULL: only the workers are of interest. */
struct scan_place scan_desk_place(const struct scan_desk *desk, const struct digest *digest);

#endif
