#include "store/catalog/content/grace_watch.h"

#include "base/assert.h"
#include "store/catalog/content/collection.h"

constexpr int64_t UNSEEN = INT64_MIN;
constexpr unsigned PERIODS = GRACE_WATCH_PERIODS;

/* The smallest offset in the newest n periods, the current one included. */
static int64_t least_of(const struct grace_watch *watch, size_t n)
{
    int64_t least_ms = watch->offset_ms;

    for (size_t i = 0; i < n; i++) {
        least_ms = watch->least_ms[i] < least_ms ? watch->least_ms[i] : least_ms;
    }
    return least_ms;
}

void grace_watch_poll(struct grace_watch *watch, uint64_t steady_ms, uint64_t log_ms,
                      uint64_t next_ms, uint64_t grace_ms)
{
    bool is_first = watch->since_ms == 0;

    PRE(steady_ms > 0);
    if (is_first || steady_ms - watch->since_ms >= grace_ms / 2) {
        for (size_t i = PERIODS - 1; i > 0; i--) {
            watch->least_ms[i] = is_first ? UNSEEN : watch->least_ms[i - 1];
        }
        /* Start with the last offset: new entries may still be from before a jump. */
        watch->least_ms[0] = is_first ? INT64_MAX : watch->offset_ms;
        watch->since_ms = steady_ms;
    }
    if (!is_first && log_ms != watch->log_ms &&
        (int64_t)(log_ms - steady_ms) < watch->least_ms[0]) {
        watch->least_ms[0] = (int64_t)(log_ms - steady_ms);
    }
    watch->log_ms = log_ms;
    watch->offset_ms = (int64_t)(next_ms - steady_ms);
    watch->least_ms[0] = least_of(watch, 1);
}

uint64_t grace_watch_end(const struct grace_watch *watch, uint64_t steady_ms)
{
    int64_t least_ms = least_of(watch, PERIODS);

    return least_ms == UNSEEN || least_ms + (int64_t)steady_ms < 0
               ? 0
               : (uint64_t)(least_ms + (int64_t)steady_ms);
}

/* The wait ends when the periods with a large lag of the log's time have been forgotten, one after
 * the other. */
uint64_t grace_watch_wait(const struct grace_watch *watch, uint64_t steady_ms, uint64_t grace_ms,
                          uint64_t until_ms)
{
    int64_t wait_ms = INT64_MAX;

    for (size_t gone = 0; gone <= PERIODS; gone++) {
        int64_t least_ms = least_of(watch, PERIODS - gone);
        int64_t forgotten_ms = (int64_t)(watch->since_ms + gone * (grace_ms / 2) - steady_ms);

        if (least_ms != UNSEEN) {
            int64_t over_ms = (int64_t)(until_ms - steady_ms) - least_ms;
            int64_t both_ms = gone > 0 && forgotten_ms > over_ms ? forgotten_ms : over_ms;

            wait_ms = both_ms < wait_ms ? both_ms : wait_ms;
        }
    }
    return wait_ms > 0 ? (uint64_t)wait_ms : 0;
}
