#ifndef NODE_DOWNLOAD_DOWNLOADS_H
#define NODE_DOWNLOAD_DOWNLOADS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Downloads of blobs from one origin (node/download/origin.h) to this node: one for each blob, into
 * a staging file that any number of clients can follow. Once it is complete and right, it becomes a
 * blob of this node if the origin says so.
 *
 * Without clients, a download continues if it is small or half done. Otherwise it stops after a
 * while, and its file is kept for clients that return. If the disk has no room, each client has a
 * separate download that passes through a window in memory. */

struct download;
struct downloads;
struct growing_file;
struct origin;
struct worker;

#define DOWNLOADS_TICK_MS 250u
/* Default Retry-After, if the origin gives none. */
#define DOWNLOAD_RETRY_S 5u

/* What a follower needs, if no download of the blob is under way. */
enum follow_need {
    FOLLOW_BYTES,   /* By a file if the disk has room, otherwise through memory. */
    FOLLOW_PASSING, /* Through memory, if the digest can be checked that way. */
    FOLLOW_FILE,    /* A file with all of it. */
    FOLLOW_COPY,    /* A blob of this node, also if the follower leaves before the end. */
};

/* A client that follows a download. */
struct follower {
    void *data; /* The owner's. */
    /* OK: growing has the content. ERROR_DIGEST: the client has received wrong bytes, and must
     * start again. ERROR_BLOB_UNKNOWN, ERROR_UNAVAILABLE. why is for the client. */
    enum error error;
    struct reason why;
    unsigned retry_s;
    struct growing_file *growing; /* Valid until follower_leave(). */
    bool is_passing;              /* Call follower_consume() after reading. */
    /* Private. */
    struct task task, consume_task;
    atomic_bool is_consume_posted;
    struct downloads *downloads;
    struct worker *worker;
    enum follow_need need;
    char *repository;
    struct digest digest;
    uint64_t size, offset;
    bool is_direct, only_held;
    struct download *download;
    void (*cb)(struct follower *follower);
};

struct follower_options {
    struct bytes repository; /* The full name; downloads are shared by its first part. */
    struct digest digest;
    uint64_t size;   /* From a manifest that refers to the blob; at least 1. */
    uint64_t offset; /* The first byte that the client needs. */
    enum follow_need need;
    bool is_direct; /* Another member relies on this one to download it. */
    /* Another member only wants content that this one has, or is receiving from the origin.
     * Otherwise the error is ERROR_BLOB_UNKNOWN. */
    bool only_held;
};

/* Call from any worker. cb is called on its loop, never before this returns. */
void follower_join(struct downloads *downloads, struct worker *worker,
                   const struct follower_options *options, void *data,
                   void (*cb)(struct follower *follower));
/* With is_passing: everything before offset was read, so the download may continue. */
void follower_consume(struct follower *follower, uint64_t offset);
/* Call once after cb: frees the follower. */
void follower_leave(struct follower *follower);

/* --- life ------------------------------------------------------------------------------------- */

/* data: for the origin. free_min: disk space that downloads must leave free. */
struct downloads *downloads_open(struct worker *home, const struct origin *origin, void *data,
                                 uint64_t free_min);
/* On the home worker: end all downloads. Their followers, and later ones, get an error. closed_cb
 * is called from the loop, after the last call of the origin. */
void downloads_close(struct downloads *downloads, void (*closed_cb)(void *data), void *data);
/* Call after downloads_close(), when the workers' threads have ended. */
void downloads_release(struct downloads *downloads);

#endif
