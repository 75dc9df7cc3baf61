#ifndef NODE_REMOTES_REMOTES_H
#define NODE_REMOTES_REMOTES_H

#include <stdint.h>

/* Repositories of other registries, cached here. All state of this module belongs to one thread,
 * the home worker's; the functions for handlers can be called on any worker, and use its mailbox
 * (worker->remotes).
 *
 * For each repository, one member of the cluster asks for tags and fetches manifests
 * (node/download/fetch_owner.h); for each digest, one member downloads the blob. The others get
 * them from there. */

struct remotes;
struct worker;

struct remotes_options {
    struct worker *home;
    uint64_t free_min;          /* Disk space that cached content must leave free. */
    uint64_t uses_interval_ms;  /* Interval of entries about pulls; 0: an hour. */
    uint64_t evict_interval_ms; /* Interval of searches for images to evict; 0: a minute. */
};

/* Call before the workers' threads start. */
struct remotes *remotes_open(const struct remotes_options *options);
/* Call on the home worker's thread: stop. Waiting and later requests are answered with
 * ERROR_UNAVAILABLE. closed_cb is called from the loop. */
void remotes_close(struct remotes *remotes, void (*closed_cb)(void *data), void *data);
/* Call after remotes_close(), when the workers' threads have ended. */
void remotes_release(struct remotes *remotes);

/* The worker whose thread contacts the upstreams. */
struct worker *remotes_home(const struct remotes *remotes);

/* Counters since the node's start; thread-safe. */
struct remotes_status {
    uint64_t stale_answers;          /* Cached answers that the upstream did not confirm. */
    uint64_t fetches, followers;     /* Running downloads, and their readers. */
    uint64_t wrong;                  /* Downloads with a wrong digest. */
    uint64_t evicted, evicted_bytes; /* Proposed by this node as the leader. */
};

void remotes_status(struct remotes *remotes, struct remotes_status *out);

/* For this module, on the home worker: an operation that ends with a callback has begun or ended. A
 * close waits for it. */
void remotes_begin(struct remotes *remotes);
void remotes_end(struct remotes *remotes);

#endif
