#include "node/cluster/acme/schedule.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/tls/tls.h"

constexpr uint64_t MINUTE_MS = 60000;
constexpr uint64_t HOUR_MS = 60 * MINUTE_MS;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

constexpr uint64_t ADVICE_PAUSE_MS = 6 * HOUR_MS; /* What Let's Encrypt asks for. */
/* Let's Encrypt allows five failed checks of a name in an hour. */
constexpr uint64_t LAST_PAUSES_MS = 15 * MINUTE_MS;

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t ms_of(int64_t seconds)
{
    return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

static uint64_t lifetime_ms(const struct tls_period *period)
{
    return least(ms_of(period->ends_s - period->begins_s), ms_of(period->ends_s));
}

bool schedule_read_advice(const json_t *answer, struct advice *advice)
{
    const json_t *window = json_object_get(answer, "suggestedWindow");
    uint64_t begins_ms = 0, ends_ms = 0;

    if (clock_parse(json_member_bytes(window, "start"), &begins_ms) != OK ||
        clock_parse(json_member_bytes(window, "end"), &ends_ms) != OK || ends_ms <= begins_ms) {
        return false;
    }
    advice->begins_ms = begins_ms;
    advice->ends_ms = ends_ms;
    return true;
}

/* The leader repeats the query for the time to renew as often as the CA requests, usually every six
 * hours. */
uint64_t schedule_advice_pause_ms(uint64_t asked_ms)
{
    return asked_ms == 0 ? ADVICE_PAUSE_MS : least(most(asked_ms, MINUTE_MS), DAY_MS);
}

uint64_t schedule_renewal_ms(const struct tls_period *held, const struct advice *advice)
{
    uint64_t ends_ms = ms_of(held->ends_s);

    if (advice == NULL || advice->ends_ms == 0) {
        return ends_ms - lifetime_ms(held) / 3;
    }
    return least(advice->begins_ms + advice->luck % (advice->ends_ms - advice->begins_ms),
                 ends_ms - lifetime_ms(held) / 5);
}

uint64_t schedule_pause_ms(unsigned failures, const struct tls_period *held, uint64_t now_ms)
{
    static const uint64_t pauses_ms[] = {0, MINUTE_MS, 10 * MINUTE_MS, 100 * MINUTE_MS, DAY_MS};
    uint64_t pause_ms = pauses_ms[least(failures, sizeof pauses_ms / sizeof pauses_ms[0] - 1)];
    uint64_t ends_ms, distance_ms;

    if (held == NULL) {
        return pause_ms;
    }
    /* After the end the pauses grow again: authorities block accounts that fail for ever. */
    ends_ms = ms_of(held->ends_s);
    distance_ms = most(ends_ms, now_ms) - least(ends_ms, now_ms);
    pause_ms = least(pause_ms, most(distance_ms / 2, LAST_PAUSES_MS));
    return least(pause_ms, most(lifetime_ms(held) / 48, MINUTE_MS));
}
