#ifndef NODE_CORE_PEERS_RETRY_H
#define NODE_CORE_PEERS_RETRY_H

#include "base/error.h"

#include <stdint.h>

/* Decides whether and when a request that is safe to repeat is sent again. A failure may pass if
 * the status is 408, 429 or 5xx, or if the connection could not be made, broke or timed out. A
 * refusal or an untrusted certificate stays, and is reported at once.
 *
 * The pauses double from a quarter of a second to eight seconds. Chance takes up to half of each,
 * so that clients do not come back together. */

constexpr unsigned RETRY_LIMIT_MS = 30000;

struct blocking;
struct outbound_request;

struct retry {
    uint64_t end_ms; /* No attempt begins later than this (monotonic). */
    unsigned failures;
};

/* Call this before the first attempt. */
struct retry retry_within(uint64_t limit_ms);
/* Counts a failure, and sets the pause before the next attempt. asked_ms is the response's
 * Retry-After, or 0. Returns false if the pause would last beyond the limit. */
bool retry_plan(struct retry *retry, uint64_t asked_ms, uint64_t *pause_ms);

bool retry_status_may_pass(unsigned status);
/* Call this during the request's callback, with the callback's error. */
bool retry_outbound_may_pass(const struct outbound_request *request, enum error error);
/* Calls retry_plan() if the request that has just run had a failure that may pass. */
bool retry_plan_blocking(struct retry *retry, const struct blocking *http, uint64_t *pause_ms);

#endif
