#include "node/core/log_time.h"

#include "base/assert.h"
#include "base/clock.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

void log_time_init(struct log_time *clock)
{
    CHECK(uv_mutex_init(&clock->lock) == 0);
    clock->log_ms = 0;
    clock->deletion = (struct deletion_time){.n = 0};
    clock->steady_ms = clock_monotonic_ms();
    clock->offset_ms = (int64_t)(clock_wall_ms() - clock->steady_ms);
}

void log_time_release(struct log_time *clock)
{
    uv_mutex_destroy(&clock->lock);
}

void log_time_tell(struct log_time *clock, uint64_t log_ms, int64_t offset_ms)
{
    __atomic_store_n(&clock->offset_ms, offset_ms, __ATOMIC_RELAXED);
    uv_mutex_lock(&clock->lock);
    if (log_ms != clock->log_ms) {
        clock->log_ms = log_ms;
        clock->steady_ms = clock_monotonic_ms();
    }
    uv_mutex_unlock(&clock->lock);
}

uint64_t log_time_now(struct log_time *clock)
{
    uint64_t now_ms;

    uv_mutex_lock(&clock->lock);
    now_ms = clock->log_ms + (clock_monotonic_ms() - clock->steady_ms);
    uv_mutex_unlock(&clock->lock);
    return now_ms;
}

uint64_t agreed_time_ms(const struct worker *worker)
{
    const struct log_time *clock = worker->log_time;

    return clock == NULL ? clock_wall_ms() /* There is no log. */
                         : clock_monotonic_ms() +
                               (uint64_t)__atomic_load_n(&clock->offset_ms, __ATOMIC_RELAXED);
}

uint64_t agreed_stamp_ms(const struct worker *worker)
{
    uint64_t now_ms = agreed_time_ms(worker);
    struct catalog_txn txn;

    if (worker->catalog != NULL) {
        catalog_read(worker->catalog, &txn);
        now_ms = stamp_now(&txn, now_ms);
        catalog_read_end(&txn);
    }
    return now_ms;
}
