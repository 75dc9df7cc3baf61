#include "node/core/peers/retry_after.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"

#include <curl/curl.h>
#include <stdio.h>

constexpr int TEXT_MAX = 64;
/* 2001 in seconds since 1970: no server means a pause of 31 years. */
constexpr uint64_t EPOCH_LEAST = 1000000000;

static uint64_t until(uint64_t then_s, uint64_t wall_ms)
{
    return then_s > wall_ms / 1000 ? (then_s - wall_ms / 1000) * 1000 : 0;
}

bool retry_after_read(struct bytes value, uint64_t wall_ms, uint64_t *wait_ms)
{
    char text[TEXT_MAX];
    ptrdiff_t dot;
    uint64_t seconds, wait;

    value = bytes_trim(value);
    dot = bytes_find(value, '.');
    if (bytes_to_uint(dot > 0 ? bytes_slice(value, 0, (size_t)dot) : value, &seconds) == OK) {
        wait = seconds >= EPOCH_LEAST ? until(seconds, wall_ms)
                                      : (seconds + (dot > 0 ? 1 : 0)) * 1000;
    } else {
        time_t then;

        /* libcurl would also parse "12" or "20261224" as a time, but those are numbers. */
        if (value.size < 8 || value.size >= sizeof text || bytes_find(value, ':') < 0) {
            return false;
        }
        snprintf(text, sizeof text, "%.*s", BYTES_ARG(value));
        then = curl_getdate(text, NULL);
        if (then < 0) {
            return false;
        }
        wait = until((uint64_t)then, wall_ms);
    }
    *wait_ms = wait < RETRY_AFTER_MAX_MS ? wait : RETRY_AFTER_MAX_MS;
    return true;
}
