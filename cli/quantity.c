#include "cli/quantity.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"

#include <inttypes.h>
#include <stdio.h>

const char *quantity_size(uint64_t bytes, char text[QUANTITY_TEXT_MAX])
{
    byte_size_format(bytes, text);
    return text;
}

const char *quantity_time(uint64_t wall_ms, char text[QUANTITY_TEXT_MAX])
{
    char exact[CLOCK_TEXT_MAX];

    if (wall_ms == 0) {
        snprintf(text, QUANTITY_TEXT_MAX, "-");
    } else {
        clock_format(wall_ms, exact);
        snprintf(text, QUANTITY_TEXT_MAX, "%.10s %.5s", exact, exact + 11);
    }
    return text;
}

const char *quantity_age_at(uint64_t wall_ms, uint64_t now_ms, char text[QUANTITY_TEXT_MAX])
{
    static const struct {
        uint64_t ms;
        char name;
    } units[] = {{86400000, 'd'}, {3600000, 'h'}, {60000, 'm'}, {1000, 's'}};
    bool is_ahead = wall_ms >= now_ms + 1000;
    uint64_t span_ms = is_ahead ? wall_ms - now_ms : now_ms > wall_ms ? now_ms - wall_ms : 0;
    uint64_t count = 0;
    char unit = 's';

    for (size_t i = 0; i < sizeof units / sizeof units[0] && count == 0; i++) {
        /* What was given three days a moment ago ends "in 3d", not "in 2d". */
        count = (span_ms + (is_ahead ? units[i].ms / 20 : 0)) / units[i].ms;
        unit = units[i].name;
    }
    if (wall_ms == 0) {
        snprintf(text, QUANTITY_TEXT_MAX, "-");
    } else {
        snprintf(text, QUANTITY_TEXT_MAX, is_ahead ? "in %" PRIu64 "%c" : "%" PRIu64 "%c ago",
                 count, unit);
    }
    return text;
}

const char *quantity_age(uint64_t wall_ms, char text[QUANTITY_TEXT_MAX])
{
    return quantity_age_at(wall_ms, clock_wall_ms(), text);
}

const char *quantity_duration(uint64_t ms, char text[QUANTITY_TEXT_MAX])
{
    duration_format(ms, text);
    return text;
}

uint64_t cli_time_of(const json_t *value)
{
    uint64_t wall_ms;

    if (!json_is_string(value)) {
        return json_integer_value(value) > 0 ? (uint64_t)json_integer_value(value) : 0;
    }
    return clock_parse(bytes_of_string(json_string_value(value)), &wall_ms) == OK ? wall_ms : 0;
}
