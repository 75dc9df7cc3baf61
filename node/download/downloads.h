#ifndef NODE_DOWNLOAD_DOWNLOADS_H
#define NODE_DOWNLOAD_DOWNLOADS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"

#include <stdatomic.h>
#include <stdint.h>

/* Downloads blobs from one origin (node/download/origin.h) to this node. Each blob has one
 * download, which writes to a staging file. Any number of clients, called followers, can read
 * that file while it grows. When the download is complete and its digest matches, this node
 * stores the blob if the origin's is_kept() agrees.
 *
 * A download without clients continues if it is small or half done. Otherwise it stops after a
 * while, and its file is kept for clients that return. If there is no room for a file
 * (node/download/room.h), each client gets a separate download that passes through memory. */

struct download;
struct downloads;
struct growing_file;
struct origin;
struct worker;

constexpr unsigned DOWNLOADS_TICK_MS = 250;
/* The Retry-After value in seconds, if the origin provides none. */
constexpr unsigned DOWNLOAD_RETRY_S = 5;

/* What a follower needs from a new download. It applies if the blob is not being downloaded yet. */
enum follow_need {
    /* The bytes, from a file if the disk has space and otherwise through memory. */
    FOLLOW_BYTES,
    FOLLOW_PASSING, /* The bytes through memory. */
    /* The bytes from a file, while it grows. For a member, this node must have room to store it. */
    FOLLOW_SHARED,
    FOLLOW_STORED, /* Only the end of a download by a node that has room to store the blob. */
    FOLLOW_FILE,   /* A file with the whole blob. */
    FOLLOW_COPY,   /* A stored blob on this node, even if the follower leaves early. */
    /* A range that a running download would reach too late. If that is worth its cost, the range
     * gets its own download through memory, which is not verified. */
    FOLLOW_EXCERPT,
};

/* A client that follows a download. */
struct follower {
    void *data; /* For the caller's use. */
    /* With OK, growing provides the content. ERROR_DIGEST means that the client has received
     * wrong bytes and must start again. ERROR_BLOB_UNKNOWN and ERROR_UNAVAILABLE hold for the
     * whole cluster, and ERROR_IO and ERROR_FULL only for this node. why is for the client. */
    enum error error;
    struct reason why;
    unsigned retry_s;
    struct growing_file *growing; /* Valid until follower_leave(). */
    /* The content passes through memory, so call follower_consume() after reading. */
    bool is_passing;
    /* Until this time of clock_monotonic_ms(), a range should wait for the whole to be verified. */
    uint64_t patience_ms;
    /* For node/download/ and the origins. */
    struct list link; /* In its download, or among those that wait for room. */
    struct log_origin client;
    struct task task, consume_task;
    atomic_bool is_consume_posted;
    struct downloads *downloads;
    struct worker *worker;
    enum follow_need need;
    char *repository;
    struct digest digest;
    uint64_t size, offset, end, joined_ms;
    bool is_direct, only_held;
    bool is_tried;     /* The download has failed with its repository. */
    bool is_confirmed; /* The origin has the blob in its repository. */
    struct download *download;
    void (*cb)(struct follower *follower);
};

struct follower_options {
    /* The full name. Repositories with the same first path component share downloads, if the
     * origin has the blob in each. */
    struct bytes repository;
    struct digest digest;
    uint64_t size;   /* In bytes and at least 1, from a manifest that refers to the blob. */
    uint64_t offset; /* The first byte that the client needs. */
    uint64_t length; /* The number of bytes that it needs; 0: all from offset on. */
    enum follow_need need;
    bool is_direct; /* Another member relies on this one to download it. */
    /* Set for another member that only wants content that this member has, or is already
     * receiving from the origin. For other content, the error is ERROR_BLOB_UNKNOWN. */
    bool only_held;
    /* The request that waits, if any. A stopping member finishes only transfers that have one. */
    struct log_origin client;
};

/* Starts to follow a download. Any worker may call this. cb runs on that worker's loop, never
 * before this function returns, and up to 25 seconds later if the download must wait for room. */
void follower_join(struct downloads *downloads, struct worker *worker,
                   const struct follower_options *options, void *data,
                   void (*cb)(struct follower *follower));
/* For a follower with is_passing, reports that all bytes before offset were read, so that the
 * download can continue. */
void follower_consume(struct follower *follower, uint64_t offset);
/* Ends the origin's confirm(). data is the follower, and any error becomes its own. */
void follower_confirmed(void *data, enum error error, const struct reason *why, unsigned retry_s);
/* Frees the follower. Call this once, after its callback. */
void follower_leave(struct follower *follower);

/* --- life ------------------------------------------------------------------------------------- */

/* data is passed to the origin. free_min is the disk space in bytes that downloads must leave
 * free. At most items_max downloads exist at a time. */
struct downloads *downloads_open(struct worker *home, const struct origin *origin, void *data,
                                 uint64_t free_min, size_t items_max);
/* Stops all downloads. Call this on the home worker. Current and later followers get an error.
 * The loop calls closed_cb after the last call to the origin. */
void downloads_close(struct downloads *downloads, void (*closed_cb)(void *data), void *data);
/* Call after downloads_close(), when the workers' threads have ended. */
void downloads_release(struct downloads *downloads);

#endif
