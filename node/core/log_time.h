#ifndef NODE_CORE_LOG_TIME_H
#define NODE_CORE_LOG_TIME_H

#include "node/core/deletion_time.h"

#include <stdint.h>
#include <uv.h>

/* The log's current time, even if nothing was written for long: the newest entry's time plus the
 * time passed since on the steady clock. One per node; thread-safe. */

struct worker;

struct log_time {
    /* Private. */
    uv_mutex_t lock;
    uint64_t log_ms, steady_ms;
    int64_t offset_ms; /* Atomic. The members' agreed clock minus the steady one. */
    struct deletion_time deletion;
};

void log_time_init(struct log_time *clock);
void log_time_release(struct log_time *clock);
/* Report the newest entry's time and consensus_status.clock_offset_ms, about twice a second. */
void log_time_tell(struct log_time *clock, uint64_t log_ms, int64_t offset_ms);
uint64_t log_time_now(struct log_time *clock);

/* The time of day that most members' clocks agree on, which the next entry will have. Use it for
 * every deadline that all nodes must judge alike: tokens, holds, gates. A single node's clock may
 * be wrong, or be set while it runs. */
uint64_t agreed_time_ms(const struct worker *worker);
/* The same as a stamp (store/catalog/stamps.h), to compare with stamps or to make ids that sort in
 * the order of events. */
uint64_t agreed_stamp_ms(const struct worker *worker);

#endif
