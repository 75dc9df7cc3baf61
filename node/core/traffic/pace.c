#include "node/core/traffic/pace.h"

#include "base/assert.h"

#include <stddef.h>

constexpr unsigned PLACES = 8; /* Possible places of a client. */
constexpr unsigned SECOND = 1000000;
constexpr uint64_t BURST_US = (uint64_t)PACE_BURST_S * SECOND;

/* The client's place, or the one of its possible places whose client has been idle longest. */
static struct pace_client *place_of(struct pace *pace, uint64_t key)
{
    struct pace_client *best = NULL;

    for (size_t i = 0; i < PLACES; i++) {
        struct pace_client *client = &pace->clients[(key + i) % PACE_CLIENTS];

        if (client->key == key) {
            return client;
        }
        if (best == NULL || client->paid_until_us < best->paid_until_us) {
            best = client;
        }
    }
    *best = (struct pace_client){.key = key};
    return best;
}

unsigned pace_take(struct pace *pace, uint64_t key, unsigned per_second, uint64_t now_ms)
{
    uint64_t now_us = now_ms * 1000, cost, ahead;
    struct pace_client *client;

    PRE(key != 0 && per_second > 0);
    client = place_of(pace, key);
    cost = SECOND / per_second;
    if (client->paid_until_us < now_us) {
        client->paid_until_us = now_us;
    }
    ahead = client->paid_until_us - now_us + cost;
    if (ahead > BURST_US) {
        return (unsigned)((ahead - BURST_US + SECOND - 1) / SECOND);
    }
    client->paid_until_us += cost;
    return 0;
}
