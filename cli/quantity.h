#ifndef CLI_QUANTITY_H
#define CLI_QUANTITY_H

#include <jansson.h>
#include <stdint.h>

/* Sizes, times, ages and durations for people. Every command writes them with these functions, and
 * the page (node/serve/page/formats.js) writes the same. cli/table.h has them as cells. */

constexpr int QUANTITY_TEXT_MAX = 56;

/* Texts in storage that lasts until the end of the enclosing block. */
#define CLI_SIZE(bytes)   quantity_size(bytes, (char[QUANTITY_TEXT_MAX]){})
#define CLI_TIME(wall_ms) quantity_time(wall_ms, (char[QUANTITY_TEXT_MAX]){})
#define CLI_AGE(wall_ms)  quantity_age(wall_ms, (char[QUANTITY_TEXT_MAX]){})
#define CLI_DURATION(ms)  quantity_duration(ms, (char[QUANTITY_TEXT_MAX]){})

/* Each returns text. The time 0 is unknown, and gives "-". */

/* "9.6 GiB", "873 B". */
const char *quantity_size(uint64_t bytes, char text[QUANTITY_TEXT_MAX]);
/* "2026-12-26 05:11", in UTC. */
const char *quantity_time(uint64_t wall_ms, char text[QUANTITY_TEXT_MAX]);
/* "3h ago", "in 2d". */
const char *quantity_age(uint64_t wall_ms, char text[QUANTITY_TEXT_MAX]);
/* The same, seen from another time than now. */
const char *quantity_age_at(uint64_t wall_ms, uint64_t now_ms, char text[QUANTITY_TEXT_MAX]);
/* "1h30m", "4s". */
const char *quantity_duration(uint64_t ms, char text[QUANTITY_TEXT_MAX]);

/* A time in an answer, as RFC 3339 or as milliseconds since 1970; 0 for anything else. */
uint64_t cli_time_of(const json_t *value);

#endif
