#include "base/text/instant.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/text/duration.h"

#include <stdio.h>

/* Up to here, a space separates the day from the hour. */
#define DAY_SIZE    (sizeof "2026-12-24" - 1)
#define MINUTE_SIZE (sizeof "2026-12-24 18:00" - 1)

/* "2026-12-24" and "2026-12-24 18:00", as tables show them, are in UTC. */
static bool parse_short(struct bytes text, uint64_t *wall_ms)
{
    char whole[CLOCK_TEXT_MAX];

    if (text.size != DAY_SIZE && text.size != MINUTE_SIZE) {
        return false;
    }
    snprintf(whole, sizeof whole, BYTES_FMT "%s", BYTES_ARG(text),
             text.size == DAY_SIZE ? "T00:00:00Z" : ":00Z");
    return bytes_find(text, '\0') < 0 && clock_parse(bytes_of_string(whole), wall_ms) == OK;
}

enum error instant_parse(struct bytes text, uint64_t now_ms, uint64_t *wall_ms, struct reason *why)
{
    uint8_t time[64];
    uint64_t ago_ms = 0;
    enum error error;

    if (parse_short(text, wall_ms)) {
        return OK;
    }
    if (text.size <= sizeof time) {
        for (size_t i = 0; i < text.size; i++) {
            time[i] = text.data[i] == ' ' && i > DAY_SIZE ? '+' : text.data[i];
        }
        if (text.size > 0 && clock_parse(bytes_of(time, text.size), wall_ms) == OK) {
            return OK;
        }
    }
    error = duration_parse_as(text, DURATION_OR_ZERO | DURATION_CENTURY, &ago_ms, why);
    if (error == ERROR_INVALID) {
        return fail(why, error,
                    "\"%.*s\" is not a time such as 2026-11-23T18:00:00Z or a duration such as 2h",
                    BYTES_ARG(bytes_slice(text, 0, 40)));
    }
    if (error == OK) {
        *wall_ms = ago_ms < now_ms ? now_ms - ago_ms : 0;
    }
    return error;
}
