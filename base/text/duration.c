#include "base/text/duration.h"

#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>

constexpr uint64_t YEAR_MS = UINT64_C(365) * 24 * 3600 * 1000;

static const struct unit {
    const char *name;
    uint64_t ms;
} units[] = {{"y", YEAR_MS}, {"w", 604800000}, {"d", 86400000}, {"h", 3600000},
             {"m", 60000},   {"s", 1000},      {"ms", 1}};

constexpr size_t UNITS_N = sizeof units / sizeof units[0];
constexpr int WEEKS = 1;
/* Texts that we write begin with days: some are replicated state, and nodes of 0.11 read others. */
constexpr int DAYS = 2;

static size_t digits(struct bytes text)
{
    size_t n = 0;

    while (n < text.size && text.data[n] >= '0' && text.data[n] <= '9') {
        n++;
    }
    return n;
}

static size_t letters(struct bytes text)
{
    size_t n = 0;

    while (n < text.size && (text.data[n] < '0' || text.data[n] > '9')) {
        n++;
    }
    return n;
}

static enum error refuse(struct bytes text, struct reason *why)
{
    struct bytes unit = bytes_slice(text, digits(text), text.size);
    bool is_calendar = bytes_starts_with(unit, BYTES_LITERAL("y")) ||
                       bytes_starts_with(unit, BYTES_LITERAL("mo")) ||
                       bytes_equal_string(unit, "M");

    return fail(why, ERROR_INVALID, "\"" BYTES_FMT "\" is not a duration: %s",
                text.size > 40 ? 40 : (int)text.size, (const char *)text.data,
                is_calendar ? "write it in days, such as \"30d\" for a month or \"365d\" for a year"
                            : "write for example \"24h\", \"1h30m\", \"90s\" or \"7d\"");
}

enum error duration_parse_as(struct bytes text, unsigned rules, uint64_t *ms, struct reason *why)
{
    bool is_first = rules & DURATION_FIRST_FORMS, is_century = rules & DURATION_CENTURY;
    uint64_t total = 0, most = (is_century ? 100 : 10) * YEAR_MS, count;
    size_t unit = is_first ? DAYS : (rules & DURATION_YEARS) ? 0 : WEEKS;
    struct bytes rest = text;

    if (bytes_to_uint(text, &count) == OK && count == 0) {
        rest = BYTES_NONE; /* Zero needs no unit. */
    }
    for (; rest.size > 0; unit++) {
        size_t n = digits(rest);

        if ((is_first && n > 9) || bytes_to_uint(bytes_slice(rest, 0, n), &count) != OK) {
            return refuse(text, why);
        }
        rest = bytes_slice(rest, n, rest.size);
        n = letters(rest);
        while (unit < UNITS_N && !bytes_equal_string(bytes_slice(rest, 0, n), units[unit].name)) {
            unit++;
        }
        if (unit == UNITS_N) {
            return refuse(text, why);
        }
        if (count > (most - total) / units[unit].ms) {
            return fail(why, ERROR_RANGE, "a duration can be at most %s",
                        is_century ? "a hundred years (36500d)" : "ten years (3650d)");
        }
        total += count * units[unit].ms;
        rest = bytes_slice(rest, n, rest.size);
    }
    if (text.size == 0 || (total == 0 && !(rules & DURATION_OR_ZERO))) {
        return refuse(text, why);
    }
    *ms = total;
    return OK;
}

enum error duration_parse(struct bytes text, uint64_t *ms, struct reason *why)
{
    return duration_parse_as(text, 0, ms, why);
}

enum error duration_parse_count(struct bytes text, uint64_t unit_ms, uint64_t *count)
{
    uint64_t ms = 0;
    enum error error;

    if (digits(text) == text.size) {
        return bytes_to_uint(text, count);
    }
    error = duration_parse_as(text, DURATION_OR_ZERO | DURATION_CENTURY, &ms, NULL);
    if (error != OK || ms % unit_ms != 0) {
        return error != OK ? error : ERROR_INVALID;
    }
    *count = ms / unit_ms;
    return OK;
}

void duration_format(uint64_t ms, char text[DURATION_TEXT_MAX])
{
    size_t used = 0, parts = 0, i;

    for (i = DAYS; i < UNITS_N && parts < 2; i++) {
        uint64_t count = ms / units[i].ms;

        /* Show milliseconds only if there is no larger unit. */
        if (count == 0 || (units[i].ms == 1 && parts > 0)) {
            parts += parts > 0;
            continue;
        }
        ms %= units[i].ms;
        used += (size_t)snprintf(text + used, DURATION_TEXT_MAX - used, "%llu%s",
                                 (unsigned long long)count, units[i].name);
        parts++;
    }
    if (used == 0) {
        snprintf(text, DURATION_TEXT_MAX, "0s");
    }
}

void duration_format_exact(uint64_t ms, char text[DURATION_TEXT_MAX])
{
    size_t i = DAYS;

    while (ms % units[i].ms != 0) {
        i++;
    }
    snprintf(text, DURATION_TEXT_MAX, "%llu%s", (unsigned long long)(ms / units[i].ms),
             ms > 0 ? units[i].name : "s");
}
