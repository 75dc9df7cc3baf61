#ifndef BASE_TEXT_DURATION_H
#define BASE_TEXT_DURATION_H

#include "base/bytes.h"
#include "base/error.h"

/* Lengths of time, wherever people write one: "24h", "90s", "1h30m", "2w". Units w, d, h, m, s and
 * ms, each at most once, the largest first. */

constexpr int DURATION_TEXT_MAX = 48;

/* Unless a rule says otherwise, a duration is more than zero and at most ten years. */
enum duration_rule {
    DURATION_OR_ZERO = 1 << 0, /* Also "0s", or just "0". */
    DURATION_CENTURY = 1 << 1, /* Up to a hundred years. */
    /* No weeks, and at most nine digits: the form that a pipeline in the log has. */
    DURATION_FIRST_FORMS = 1 << 2,
    /* Also "1y", for 365 days. Never for a text that is stored: the log has no such unit. */
    DURATION_YEARS = 1 << 3,
};

/* ERROR_INVALID with a sentence that names the accepted forms; ERROR_RANGE if it is too long. *ms
 * is unchanged after an error. */
enum error duration_parse(struct bytes text, uint64_t *ms, struct reason *why);
/* The same under rules, a set of enum duration_rule. */
enum error duration_parse_as(struct bytes text, unsigned rules, uint64_t *ms, struct reason *why);
/* For settings with a unit in their name, such as drain_seconds: a bare number counts that unit,
 * and a duration must be a whole number of it. ERROR_INVALID, ERROR_RANGE. */
enum error duration_parse_count(struct bytes text, uint64_t unit_ms, uint64_t *count);

/* For people, "31h12m" or "4s": the two largest units that are not zero; "0s" for zero. */
void duration_format(uint64_t ms, char text[DURATION_TEXT_MAX]);
/* For settings, "90m" or "14d": in the largest unit that loses nothing; "0s" for zero. */
void duration_format_exact(uint64_t ms, char text[DURATION_TEXT_MAX]);

#endif
