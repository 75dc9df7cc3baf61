#ifndef NODE_DOWNLOAD_DOWNLOAD_H
#define NODE_DOWNLOAD_DOWNLOAD_H

#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/piece.h"
#include "node/content/transfer_rate.h"
#include "node/download/source.h"
#include "store/blobs/transit.h"

#include <stdint.h>

/* One blob that this node is downloading, for node/download/downloads.c. On the home worker. */

struct downloads;
struct follower;
struct growing_file;
struct room;
struct upload;

enum download_state {
    DOWNLOAD_RUNNING,   /* Bytes arrive, or are being written. */
    DOWNLOAD_RESTING,   /* Not begun, or stopped before the end: runs when a client joins. */
    DOWNLOAD_COMPLETE,  /* Complete and right, but belongs to other members. */
    DOWNLOAD_RECORDING, /* A blob of this node that the log does not know yet. */
    DOWNLOAD_OVER,      /* Only needed by its followers. */
};

struct download {
    struct list link;
    struct downloads *downloads;
    enum download_state state;
    char *repository; /* The one in which the origin is asked. */
    struct digest digest;
    uint64_t size;
    struct growing_file *growing; /* NULL: the last one failed, with error and why. */
    enum error error;
    struct reason why;
    struct list followers;
    uint64_t idle_ms; /* Since when it has had no followers. */
    bool is_passing;  /* Through memory to one client. */
    bool is_excerpt;
    bool is_elsewhere;      /* See ROOM_ELSEWHERE. */
    uint64_t first, end;    /* Its part of the blob. Only a passing download may lack bytes. */
    uint64_t moved_ms;      /* When the client of a passing download last got or read bytes. */
    struct transit transit; /* Its share, if it has a transit file. */
    uint64_t excerpt_bytes; /* The size of all excerpts that were made beside it. */
    struct transfer_rate rate;
    uint64_t received, begun_ms; /* begun_ms: when it last began to run. */
    /* For the origin. */
    bool is_from_upstream; /* This node asked the origin for some of it. */
    uint64_t as_of_ms;     /* copy_time_begin() from before it was stored. */
    uint64_t complete_ms;  /* Since when it has been complete, but not stored. */
    /* Private. */
    bool is_closing;
    bool is_needed;  /* A follower has asked for FOLLOW_COPY. */
    bool is_relayed; /* Some bytes came from a member. */
    struct upload *upload;
    struct source source;
    struct piece_queue pending;
    struct piece *filling;
    bool is_sourcing, is_writing, is_recording, is_paused;
    enum error disk_error, source_error;
    unsigned n_repositories; /* Those that have failed since it began to run. */
    uint64_t record_ms, stored_ms, stirred_ms;
};

/* Returns a resting download for this follower, who must join it next. Takes the room. */
struct download *download_make(struct downloads *downloads, const struct follower *follower,
                               const struct room *room);
/* Adds the follower, and runs the download if it rests. If that fails immediately, growing is NULL,
 * and the follower must leave. */
void download_join(struct download *download, struct follower *follower);
void download_leave(struct download *download, struct follower *follower);
/* The client of a passing download has read more (growing_file_consume()): fetch more. */
void download_consumed(struct download *download);
/* Stop, and keep the part received so far. A passing download goes on when its client reads. */
void download_rest(struct download *download);
/* End it: the state becomes DOWNLOAD_OVER once all operations have ended. */
void download_end(struct download *download);
/* End a stalled download, and free its memory at once. Its client is disconnected. */
void download_abandon(struct download *download);
/* Call every DOWNLOADS_TICK_MS. is_congested: see node/content/pace.h. */
void download_tick(struct download *download, bool is_congested);
/* No operation is running: it may be freed. */
bool download_is_idle(const struct download *download);
void download_free(struct download *download);
/* Disk space that it still needs. */
uint64_t download_room(const struct download *download);
/* True if the content is complete here, or arrives from the origin rather than from a member. */
bool download_is_first_hand(const struct download *download);
/* True if enough has arrived to fetch the rest even without a client. */
bool download_is_worth_its_end(const struct download *download);
/* True if it passes through memory, and its client has not read the waiting bytes for a while. */
bool download_is_stalled(const struct download *download);
/* May another member rely on it? ERROR_IO: this node has failed at the origin. */
enum error download_check_relied_on(const struct download *download, struct reason *why);

#endif
