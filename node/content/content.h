#ifndef NODE_CONTENT_CONTENT_H
#define NODE_CONTENT_CONTENT_H

#include "base/digest.h"
#include "base/list.h"
#include "node/content/slow_members.h"

#include <stddef.h>
#include <uv.h>

/* State of this module for the handlers of one worker: worker->content (node/core/worker.h). */

struct blob_answer;
struct blob_store;
struct cold;
struct downloads;
struct forgets;
struct last_manifest;
struct manifest_cache;
struct open_blobs;
struct repair;
struct uploads;

/* Local copies that wait for a check: node/content/replicate.c. */
struct held_queue {
    struct list waiting;
    unsigned jobs; /* Running in the pool. */
    /* What the newest job checks last; algorithm 0: a job has ended since it began. */
    struct digest newest;
};

struct content {
    /* Shared by all workers of the node. node/serve/ sets and closes them. */
    struct blob_store *blobs; /* store/blobs/blob_store.h */
    struct uploads *uploads;  /* Upload sessions: node/content/uploads.h. */
    /* Fetches missing content: node/content/repair.h. NULL once it is closed. */
    struct repair *repair;
    struct cold *cold; /* node/content/cold.h; NULL in unit tests. */
    /* See node/download/from_holders.h. NULL: each client gets its own transfer. */
    void (*serve_from_holders)(struct blob_answer *answer);
    struct downloads *from_holders;
    /* The next fields belong to this worker. Only its thread uses them, and they are opened and
     * closed here. */
    struct open_blobs *open_blobs;    /* node/content/open_blobs.h; NULL: readers share nothing. */
    struct manifest_cache *manifests; /* node/content/manifest_load.h */
    struct forgets *forgets;          /* node/content/forget.h */
    struct last_manifest *last_manifest; /* node/content/last_manifest.h */
    struct held_queue held;
    struct slow_members slow; /* Used by node/content/relay.c. */
    size_t late_bytes;        /* Memory for copies that are still being sent after the answer. */
    /* Copies in progress, even if their request was answered (node/content/copies.c): a stopping
     * worker waits for them. */
    unsigned copies_pending;
    size_t copies_bytes; /* Their content in memory. */
};

/* Open the worker's own parts on this loop; the caller sets the rest of *content. open_max: blobs
 * open for sending at a time, shared by their readers; 0: readers share nothing. */
void content_open(struct content *content, uv_loop_t *loop, unsigned open_max);
/* Close the worker's own parts, on its thread, when no handler is running any more. Run the loop
 * afterwards. */
void content_close(struct content *content);

#endif
