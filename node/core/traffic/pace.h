#ifndef NODE_CORE_TRAFFIC_PACE_H
#define NODE_CORE_TRAFFIC_PACE_H

#include <stdint.h>

/* Limits the requests of each client: per_second on average over PACE_BURST_S seconds. Remembers
 * the PACE_CLIENTS most active recent clients. Not thread-safe; the caller provides the time. */

constexpr unsigned PACE_CLIENTS = 4096;
constexpr unsigned PACE_BURST_S = 10;

struct pace_client {
    uint64_t key;           /* 0: free. */
    uint64_t paid_until_us; /* When its requests so far are paid off. */
};

struct pace {
    struct pace_client clients[PACE_CLIENTS];
};

/* Count a request of the client (a hash other than 0) against per_second, which must not be 0.
 * Returns 0 if it is allowed, otherwise the seconds until the next one is; a refused request does
 * not count. */
unsigned pace_take(struct pace *pace, uint64_t key, unsigned per_second, uint64_t now_ms);

#endif
