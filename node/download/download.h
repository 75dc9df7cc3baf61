#ifndef NODE_DOWNLOAD_DOWNLOAD_H
#define NODE_DOWNLOAD_DOWNLOAD_H

#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/piece.h"
#include "node/download/source.h"

#include <stdbool.h>
#include <stdint.h>

/* One blob that this node is downloading, for node/download/downloads.c. On the home worker. */

struct downloads;
struct follower;
struct growing_file;
struct upload;

enum download_state {
    DOWNLOAD_RUNNING,   /* Bytes arrive, or are being written. */
    DOWNLOAD_RESTING,   /* Stopped before the end: resumed when a client joins. */
    DOWNLOAD_COMPLETE,  /* Complete and right, but belongs to other members. */
    DOWNLOAD_RECORDING, /* A blob of this node that the log does not know yet. */
    DOWNLOAD_OVER,      /* Only needed by its followers. */
};

struct download {
    struct list link;
    struct downloads *downloads;
    enum download_state state;
    char *repository;
    struct digest digest;
    uint64_t size;
    struct growing_file *growing; /* NULL: the last one failed, with error and why. */
    enum error error;
    struct reason why;
    unsigned followers;
    uint64_t idle_ms; /* Since when it has had no followers. */
    bool is_passing;  /* Through memory to one client. */
    uint64_t first;   /* The offset of an excerpt's first byte; 0 for the whole blob. */
    /* For the origin. */
    bool is_from_upstream; /* This node asked the origin for some of it. */
    uint64_t as_of_ms;     /* copy_time_begin() from before it was stored. */
    uint64_t complete_ms;  /* Since when it has been complete, but not stored. */
    /* Private. */
    bool is_closing, is_direct;
    bool is_needed;  /* A follower has asked for FOLLOW_COPY. */
    bool is_relayed; /* Some bytes came from a member. */
    struct upload *upload;
    struct source source;
    struct piece_queue pending;
    struct piece *filling;
    bool is_sourcing, is_writing, is_recording, is_paused;
    enum error disk_error, source_error;
    uint64_t received, record_ms, stored_ms, stirred_ms;
};

/* Starts at once, for its first client. If it fails immediately, growing is NULL, and why has the
 * reason. */
struct download *download_make(struct downloads *downloads, const struct follower *follower,
                               bool is_passing);
/* A client joins: resume the download if it rests. */
void download_join(struct download *download, const struct follower *follower);
/* The client of a passing download has read more (growing_file_consume()): fetch more. */
void download_consumed(struct download *download);
/* Stop, and keep the part received so far. */
void download_rest(struct download *download);
/* End it: the state becomes DOWNLOAD_OVER once all operations have ended. */
void download_end(struct download *download);
/* Call every DOWNLOADS_TICK_MS. */
void download_tick(struct download *download);
/* No operation is running: it may be freed. */
bool download_is_idle(const struct download *download);
void download_free(struct download *download);
/* Disk space that it still needs. */
uint64_t download_room(const struct download *download);
/* True if the content is complete here, or arrives from the origin rather than from a member. */
bool download_is_first_hand(const struct download *download);
/* True if enough has arrived to fetch the rest even without a client. */
bool download_is_worth_its_end(const struct download *download);

#endif
