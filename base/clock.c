#include "base/clock.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static uint64_t clock_ns(clockid_t id)
{
    struct timespec now;

    CHECK(clock_gettime(id, &now) == 0);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

uint64_t clock_monotonic_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

uint64_t clock_monotonic_ms(void)
{
    return clock_monotonic_ns() / 1000000u;
}

uint64_t clock_wall_ms(void)
{
    return clock_ns(CLOCK_REALTIME) / 1000000u;
}

void clock_format(uint64_t wall_ms, char text[CLOCK_TEXT_MAX])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm utc;
    char day[24];

    if (gmtime_r(&seconds, &utc) == NULL ||
        strftime(day, sizeof day, "%Y-%m-%dT%H:%M:%S", &utc) == 0) {
        snprintf(day, sizeof day, "0000-00-00T00:00:00");
    }
    snprintf(text, CLOCK_TEXT_MAX, "%s.%03uZ", day, (unsigned)(wall_ms % 1000));
}

/* Parse n digits; false if one of them is not a digit. */
static bool parse_digits(const char *text, size_t n, int *out)
{
    size_t i;

    for (*out = 0, i = 0; i < n; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return false;
        }
        *out = *out * 10 + (text[i] - '0');
    }
    return true;
}

/* "2026-12-24T18:00:00"; RFC 3339 allows lower case, and a space instead of the T. */
static bool parse_date_time(const char *text, struct tm *out)
{
    *out = (struct tm){};
    return parse_digits(text, 4, &out->tm_year) && text[4] == '-' &&
           parse_digits(text + 5, 2, &out->tm_mon) && text[7] == '-' &&
           parse_digits(text + 8, 2, &out->tm_mday) &&
           (text[10] == 'T' || text[10] == 't' || text[10] == ' ') &&
           parse_digits(text + 11, 2, &out->tm_hour) && text[13] == ':' &&
           parse_digits(text + 14, 2, &out->tm_min) && text[16] == ':' &&
           parse_digits(text + 17, 2, &out->tm_sec);
}

/* ".5", ".123456789", or with a comma, as `date -Ins` writes it; moves text past it. */
static bool parse_fraction(const char **text, int *millis)
{
    const char *at = *text;
    int weight = 100;

    *millis = 0;
    if (*at != '.' && *at != ',') {
        return true;
    }
    for (at++; *at >= '0' && *at <= '9'; at++) {
        *millis += (*at - '0') * weight;
        weight /= 10;
    }
    if (at == *text + 1) {
        return false;
    }
    *text = at;
    return true;
}

/* "Z", "+01:00", or "+0100" as `date +%z` writes it. */
static bool parse_offset(const char *text, int *minutes)
{
    int sign = *text == '+' ? 1 : *text == '-' ? -1 : 0, hour, minute;
    const char *rest;

    *minutes = 0;
    if (sign == 0) {
        return strcmp(text, "Z") == 0 || strcmp(text, "z") == 0;
    }
    if (!parse_digits(text + 1, 2, &hour)) {
        return false;
    }
    rest = text + 3 + (text[3] == ':');
    if (!parse_digits(rest, 2, &minute) || rest[2] != '\0' || hour > 23 || minute > 59) {
        return false;
    }
    *minutes = sign * (hour * 60 + minute);
    return true;
}

enum error clock_parse(struct bytes text, uint64_t *wall_ms)
{
    char copy[48] = "";
    const char *rest = copy + 19;
    struct tm given, normal;
    int millis, minutes;
    int64_t seconds;

    if (text.size < 20 || text.size >= sizeof copy) {
        return ERROR_INVALID;
    }
    memcpy(copy, text.data, text.size);
    if (!parse_date_time(copy, &given) || !parse_fraction(&rest, &millis) ||
        !parse_offset(rest, &minutes) || rest + strlen(rest) != copy + text.size) {
        return ERROR_INVALID;
    }
    given.tm_year -= 1900;
    given.tm_mon -= 1;
    normal = given;
    seconds = (int64_t)timegm(&normal) - minutes * 60;
    /* timegm() normalised the fields: there is no such day or hour. */
    if (seconds < 0 || normal.tm_mday != given.tm_mday || normal.tm_mon != given.tm_mon ||
        normal.tm_hour != given.tm_hour || normal.tm_min != given.tm_min ||
        normal.tm_sec != given.tm_sec) {
        return ERROR_INVALID;
    }
    *wall_ms = (uint64_t)seconds * 1000 + (uint64_t)millis;
    return OK;
}
