#include "node/http/login_outcome.h"

#include "base/error.h"
#include "node/core/traffic/counts.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

#include <stdio.h>

static enum login_outcome outcome_of(enum error status)
{
    switch (status) {
    case OK:
        return LOGIN_RIGHT;
    case ERROR_DENIED:
        return LOGIN_DENIED;
    case ERROR_UNAVAILABLE:
        return LOGIN_SILENT;
    case ERROR_BUSY:
        return LOGIN_TOO_MANY;
    default:
        return LOGIN_WRONG;
    }
}

void login_count(struct exchange *exchange, enum error status)
{
    struct traffic_counts *counts = traffic_counts_of(exchange_worker(exchange)->traffic);

    if (counts != NULL) {
        traffic_counts_login(counts, outcome_of(status));
    }
}

void login_put_off(struct exchange *exchange, uint64_t retry_ms, bool is_delayed)
{
    char seconds[24];

    snprintf(seconds, sizeof seconds, "%llu", (unsigned long long)(retry_ms + 999) / 1000);
    exchange_set_header(exchange, "Retry-After", "%s", seconds);
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     is_delayed ? "too many wrong passwords for this user; for the next %s s, only "
                                  "a password that worked before is accepted"
                                : "too many logins are waiting to be checked; try again in %s s",
                     seconds);
}
