#ifndef NODE_BUCKET_EVICTOR_H
#define NODE_BUCKET_EVICTOR_H

#include <stdint.h>

/* Bounds this node's cache: its copies of content that is in the bucket and may leave the disks. If
 * they take more than bucket_cache, or less than twice free_space_mark is free, those that were
 * read least recently are released. While the bucket is down, all stay. */

struct cache_evictor;
struct worker;

struct cache_evictor *cache_evictor_open(struct worker *home);
/* Call it regularly while there is a bucket; the evictor rests once there is none. */
void cache_evictor_wake(struct cache_evictor *evictor);
/* Before the copy trimmer is closed. */
void cache_evictor_close(struct cache_evictor *evictor, void (*closed_cb)(void *data), void *data);

/* The bytes that this node's cache may have; a witness has none. Any worker. */
uint64_t cache_limit(struct worker *worker);

#endif
