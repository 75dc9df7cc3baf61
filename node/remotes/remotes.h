#ifndef NODE_REMOTES_REMOTES_H
#define NODE_REMOTES_REMOTES_H

#include <stdint.h>

/* Caches the repositories of other registries. All state of this module belongs to the thread of
 * the home worker. The functions for handlers can be called on any worker (through
 * worker->remotes), and use the home worker's mailbox.
 *
 * For each repository, one member of the cluster queries the upstream for tags and fetches
 * manifests (node/download/fetch_owner.h). For each digest, one member downloads the blob. The
 * other members get the results from that member. */

struct remotes;
struct worker;

struct remotes_options {
    struct worker *home;
    uint64_t free_min;          /* The bytes of disk space that cached content must leave free. */
    uint64_t uses_interval_ms;  /* How often pulls are recorded in the log. 0 means an hour. */
    uint64_t evict_interval_ms; /* How often to search for images to evict. 0 means a minute. */
};

/* Call before the workers' threads start. */
struct remotes *remotes_open(const struct remotes_options *options);
/* Stops the module. Call this on the home worker's thread. Waiting and later requests fail with
 * ERROR_UNAVAILABLE. The loop calls closed_cb. */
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

/* Mark the start and the end of an asynchronous operation, for which remotes_close() waits. Only
 * this module calls them, on the home worker. */
void remotes_begin(struct remotes *remotes);
void remotes_end(struct remotes *remotes);

#endif
