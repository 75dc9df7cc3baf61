#include "node/content/pace.h"

constexpr unsigned FREE_CHANGES = 2; /* Enough to try each of three holders. */
constexpr unsigned USELESS_MAX = 3;
constexpr unsigned SOON_S = 10; /* A transfer that ends within this time is left alone. */

void pace_count(struct pace *pace, uint64_t now_ms, uint64_t bytes)
{
    if (pace->bytes == 0) {
        pace->since_ms = now_ms;
    }
    pace->bytes += bytes;
    pace->heard_ms = now_ms;
}

void pace_interrupt(struct pace *pace, uint64_t now_ms)
{
    pace->bytes = 0;
    pace->heard_ms = pace->heard_ms != 0 ? now_ms : 0;
}

void pace_reconnect(struct pace *pace)
{
    pace->bytes = pace->heard_ms = 0;
}

bool pace_is_congested(size_t n, uint64_t rate)
{
    return rate >= 4 * PACE_USELESS && rate < (uint64_t)n * 4 * PACE_SAME_SOURCE;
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
    uint64_t rate = 0;

    if (pace->bytes > 0 && now_ms - pace->since_ms >= PACE_WINDOW_MS) {
        rate = pace->bytes * 1000 / (now_ms - pace->since_ms);
    } else if (pace->heard_ms == 0 || now_ms - pace->heard_ms < PACE_SILENT_MS) {
        return PACE_GO_ON;
    }
    pace->bytes = 0;
    pace->n_useless = rate < PACE_USELESS ? pace->n_useless + 1 : 0;
    if (left <= rate * SOON_S || !is_too_slow(pace, rate, wanted)) {
        return PACE_GO_ON;
    }
    pace->rate = rate;
    pace->n_changes++;
    pace_reconnect(pace);
    return pace->n_useless >= USELESS_MAX ? PACE_GIVE_UP : PACE_CHANGE;
}
