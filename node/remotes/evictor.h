#ifndef NODE_REMOTES_EVICTOR_H
#define NODE_REMOTES_EVICTOR_H

#include "base/digest.h"

#include <stdint.h>

/* Eviction, the leader's part (store/catalog/cached/evictions.h): images of remotes that were not
 * pulled for the configured time, that exceed their remote's limit, or that must make room on a
 * nearly full disk. Least recently pulled images go first. Runs on the home worker of every member,
 * since leadership moves. If a layer needs more room than is kept free, the member that downloads
 * it evicts images itself. */

struct evictor;
struct remotes;

/* interval_ms: of the rounds; 0: a minute. */
struct evictor *evictor_open(struct remotes *remotes, uint64_t interval_ms);
/* Call after the last of its proposals has ended. */
void evictor_close(struct evictor *evictor);
/* Call every REMOTES_TICK_MS. */
void evictor_tick(struct evictor *evictor);

/* A layer for which this disk has no room. */
struct room_wish {
    struct digest digest;
    uint64_t size;
    uint64_t coming; /* The bytes that running downloads still need. */
    unsigned copies; /* The copies of each cached blob, at least 1. */
};

/* Evicts images for the layer soon. Repeat the call while it waits. False: that would take most of
 * the cached images. */
bool evictor_make_room(struct evictor *evictor, const struct room_wish *wish);

#endif
