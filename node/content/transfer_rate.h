#ifndef NODE_CONTENT_TRANSFER_RATE_H
#define NODE_CONTENT_TRANSFER_RATE_H

#include <stdint.h>

/* Bytes per second over the last seconds, from samples of a counter. Pure. */

constexpr int TRANSFER_RATE_SAMPLES = 8;

struct transfer_rate {
    /* Private. */
    uint64_t at_ms[TRANSFER_RATE_SAMPLES], bytes[TRANSFER_RATE_SAMPLES];
    unsigned n, next;
};

void transfer_rate_add(struct transfer_rate *rate, uint64_t now_ms, uint64_t bytes);
uint64_t transfer_rate_of(const struct transfer_rate *rate, uint64_t now_ms);

/* A rate limit that several transfers share. After taking bytes, a transfer must check whether to
 * wait, and then again at least twice in TRANSFER_AHEAD_MS. */

constexpr unsigned TRANSFER_AHEAD_MS = 500;

struct transfer_limit {
    uint64_t bytes_per_second; /* 0: unlimited. */
    /* Private. */
    uint64_t taken_until_us; /* When the rate has caught up with the bytes taken. */
};

void transfer_limit_take(struct transfer_limit *limit, uint64_t now_ms, uint64_t bytes);
bool transfer_limit_is_reached(const struct transfer_limit *limit, uint64_t now_ms);

#endif
