#include "node/core/deletion_time.h"

#include "base/clock.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "promotion/retention/deletion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

constexpr unsigned HOUR_MS = 3600 * 1000;
/* After a start, a node needs this long to learn the others' clocks. */
constexpr unsigned SETTLE_MS = 3000;
/* If the clock is further ahead of the log at a start, that counts as a jump of the clock. */
constexpr uint64_t SILENCE_MAX_MS = 24ull * HOUR_MS;

static void note(struct deletion_time *time, uint64_t steady_ms, uint64_t time_ms)
{
    int64_t offset_ms = (int64_t)(time_ms - steady_ms);

    if (time->n == 0 || steady_ms - time->began_ms >= HOUR_MS) {
        time->at = time->n == 0 ? 0 : (time->at + 1) % DELETION_TIME_HOURS;
        time->n += time->n < DELETION_TIME_HOURS ? 1 : 0;
        time->began_ms = steady_ms;
        time->least_ms[time->at] = offset_ms;
    } else if (offset_ms < time->least_ms[time->at]) {
        time->least_ms[time->at] = offset_ms;
    }
}

void deletion_time_poll(struct deletion_time *time, uint64_t steady_ms, uint64_t agreed_ms,
                        uint64_t log_ms)
{
    if (time->opened_ms == 0) {
        time->opened_ms = steady_ms;
    }
    if (steady_ms < time->opened_ms + SETTLE_MS) {
        return;
    }
    if (time->n == 0 && log_ms > 0 && agreed_ms > log_ms + SILENCE_MAX_MS) {
        note(time, steady_ms, log_ms);
    }
    note(time, steady_ms, agreed_ms);
}

uint64_t deletion_time_at(const struct deletion_time *time, uint64_t steady_ms)
{
    int64_t least_ms = time->least_ms[0];

    for (size_t i = 1; i < time->n; i++) {
        least_ms = time->least_ms[i] < least_ms ? time->least_ms[i] : least_ms;
    }
    return time->n == 0 ? 0 : steady_ms + (uint64_t)least_ms;
}

/* --- on a node -------------------------------------------------------------------------------- */

void deletion_time_tell(const struct worker *worker, uint64_t log_ms)
{
    struct log_time *clock = worker->log_time;
    uint64_t steady_ms = clock_monotonic_ms(), agreed_ms = agreed_time_ms(worker);

    uv_mutex_lock(&clock->lock);
    deletion_time_poll(&clock->deletion, steady_ms, agreed_ms, log_ms);
    uv_mutex_unlock(&clock->lock);
}

uint64_t deletion_time_ms(const struct worker *worker)
{
    struct log_time *clock = worker->log_time;
    uint64_t time_ms;

    if (clock == NULL) { /* There is no log. */
        return agreed_time_ms(worker);
    }
    uv_mutex_lock(&clock->lock);
    time_ms = deletion_time_at(&clock->deletion, clock_monotonic_ms());
    uv_mutex_unlock(&clock->lock);
    return time_ms;
}

uint64_t deletion_time_preview_ms(const struct worker *worker)
{
    uint64_t time_ms = deletion_time_ms(worker);

    return time_ms != 0 ? time_ms : agreed_time_ms(worker);
}

uint64_t deletion_time_waits_until(const struct worker *worker)
{
    struct catalog_txn txn;
    uint64_t until_ms;

    catalog_read(worker->catalog, &txn);
    until_ms = deletion_waits_until(&txn, deletion_time_preview_ms(worker));
    catalog_read_end(&txn);
    return until_ms;
}
