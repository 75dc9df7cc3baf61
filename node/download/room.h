#ifndef NODE_DOWNLOAD_ROOM_H
#define NODE_DOWNLOAD_ROOM_H

#include "base/error.h"
#include "store/blobs/transit.h"

#include <stdint.h>

/* Decides where a new download puts its bytes: on the disk, in a transit file
 * (store/blobs/transit.h) or in memory. On the home worker. */

struct downloads;
struct follower;

enum room_kind {
    ROOM_NONE,
    ROOM_LATER, /* An eviction or the end of another download may soon make room: ask again. */
    ROOM_DISK,  /* A file that may become a blob of this node. */
    ROOM_TRANSIT,
    ROOM_MEMORY,    /* A window of the content, for this follower alone. */
    ROOM_ELSEWHERE, /* Another node stores it. The bytes only show its progress, and are dropped. */
};

struct room {
    enum room_kind kind;
    struct transit transit; /* For ROOM_TRANSIT. The caller must end it. */
};

/* May end downloads that no client reads. It frees none of them. */
struct room room_find(struct downloads *downloads, const struct follower *follower);
/* Would this many more bytes, and the rest of the running downloads, leave room for uploads?
 * Otherwise returns ERROR_FULL, with a reason for the client. why may be NULL. */
enum error room_check(struct downloads *downloads, uint64_t size, struct reason *why);
/* Returns ERROR_FULL, with that reason. */
enum error room_fail(const struct downloads *downloads, struct reason *why);
/* True if the follower relies on this node to store the blob. */
bool room_is_required(const struct follower *follower);
/* True if the transit files exceed their budget, because the free space has shrunk. */
bool room_is_overdrawn(struct downloads *downloads);
/* Call every DOWNLOADS_TICK_MS: takes connections from clients that have stopped reading. */
void room_tick(struct downloads *downloads);

#endif
