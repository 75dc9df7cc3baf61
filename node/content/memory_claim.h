#ifndef NODE_CONTENT_MEMORY_CLAIM_H
#define NODE_CONTENT_MEMORY_CLAIM_H

#include "base/background.h"

#include <stddef.h>
#include <stdint.h>

/* A share of the node's memory for documents (base/background.h), for work that has several steps
 * and must not be refused. For a single read, use background_read.h.
 *
 *   zero --> memory_claim_start() --> waiting --> the callback --> held --> memory_claim_end()
 *
 * The holder must not wait for another claim, because the two could wait for each other. */

struct worker;

struct memory_claim {
    /* Private. */
    struct background_job job;
    bool is_held;
    void (*cb)(void *data);
    void *data;
};

/* Claims size bytes for the client, and calls cb on the worker's loop when they are granted. A
 * small claim does not wait for those of others, and calls cb before this returns. The owner keeps
 * the claim until then. */
void memory_claim_start(struct worker *worker, struct memory_claim *claim, uint64_t client,
                        size_t size, void (*cb)(void *data), void *data);
/* Call it after the memory is freed. It does nothing if the claim is not held. */
void memory_claim_end(struct memory_claim *claim);

/* If the work needs many bytes, returns free memory to the system. The allocator would otherwise
 * keep it separately for each thread. Call it after the work, and before the largest steps, since a
 * loop may have freed the results of earlier work. Do not call it on a loop. */
void memory_give_back(size_t needed);

#endif
