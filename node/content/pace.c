#include "node/content/pace.h"

#include <stdbool.h>

#define FREE_CHANGES 2u /* Enough to try each of three holders. */
#define USELESS_MAX  3u
#define SOON_S       10u /* A transfer that ends within this time is left alone. */

void pace_count(struct pace *pace, uint64_t now_ms, uint64_t bytes)
{
    if (pace->bytes == 0) {
        pace->since_ms = now_ms;
    }
    pace->bytes += bytes;
}

void pace_interrupt(struct pace *pace)
{
    pace->bytes = 0;
}

static bool is_too_slow(const struct pace *pace, uint64_t rate, uint64_t wanted)
{
    if (rate < PACE_USELESS) {
        return true;
    }
    return rate < wanted && (pace->n_changes < FREE_CHANGES || rate < pace->rate / 4);
}

enum pace_verdict pace_judge(struct pace *pace, uint64_t now_ms, uint64_t left, uint64_t wanted)
{
    uint64_t rate;

    if (pace->bytes == 0 || now_ms - pace->since_ms < PACE_WINDOW_MS) {
        return PACE_GO_ON;
    }
    rate = pace->bytes * 1000 / (now_ms - pace->since_ms);
    pace->bytes = 0;
    pace->n_useless = rate < PACE_USELESS ? pace->n_useless + 1 : 0;
    if (left <= rate * SOON_S || !is_too_slow(pace, rate, wanted)) {
        return PACE_GO_ON;
    }
    pace->rate = rate;
    pace->n_changes++;
    return pace->n_useless >= USELESS_MAX ? PACE_GIVE_UP : PACE_CHANGE;
}
