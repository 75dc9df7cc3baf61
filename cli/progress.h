#ifndef CLI_PROGRESS_H
#define CLI_PROGRESS_H

#include <stdint.h>
#include <uv.h>

/* Shows "1.2 GiB of 40 GiB" on stderr, if that is a terminal. */

struct progress {
    uint64_t all, done; /* Bytes. Read done only after progress_end(). */
    /* Private. */
    uv_mutex_t lock;
    uint64_t vain; /* Bytes of interrupted transfers. */
    uint64_t shown_ms;
};

void progress_begin(struct progress *progress, uint64_t all);
/* From any thread. Returns all bytes so far, including those of interrupted transfers. */
uint64_t progress_add(struct progress *progress, uint64_t bytes);
/* From any thread: subtract these bytes, because their transfer was interrupted. */
void progress_take_back(struct progress *progress, uint64_t bytes);
void progress_end(struct progress *progress);

#endif
