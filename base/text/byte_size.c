#include "base/text/byte_size.h"

#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>

static const struct {
    const char *name;
    uint64_t bytes;
} units[] = {
    {"", 1},
    {"B", 1},
    {"kB", 1000},
    {"KiB", 1024},
    {"MB", 1000 * 1000},
    {"MiB", 1024 * 1024},
    {"GB", 1000 * 1000 * 1000},
    {"GiB", 1024 * 1024 * 1024},
    {"TB", (uint64_t)1000 * 1000 * 1000 * 1000},
    {"TiB", (uint64_t)1024 * 1024 * 1024 * 1024},
};

static enum error refuse(struct bytes text, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "\"%.*s\" is not a valid size: write a number and one of B, kB, MB, GB, TB, KiB, "
                "MiB, GiB, TiB, such as \"2GiB\"",
                BYTES_ARG(bytes_slice(text, 0, 40)));
}

static bool is_digit_at(struct bytes text, size_t at)
{
    return at < text.size && text.data[at] >= '0' && text.data[at] <= '9';
}

/* Read a point and up to two digits, if they are there. Three could be a group of thousands. */
static uint64_t read_hundredths(struct bytes text, size_t *at)
{
    uint64_t hundredths = 0;

    if (is_digit_at(text, *at + 1) && text.data[*at] == '.') {
        *at += 1;
        for (uint64_t weight = 10; weight > 0 && is_digit_at(text, *at); weight /= 10) {
            hundredths += weight * (uint64_t)(text.data[(*at)++] - '0');
        }
    }
    return hundredths;
}

enum error byte_size_parse(struct bytes text, uint64_t most, uint64_t *size, struct reason *why)
{
    size_t at = 0;
    uint64_t number, hundredths;

    while (is_digit_at(text, at)) {
        at++;
    }
    if (bytes_to_uint(bytes_slice(text, 0, at), &number) != OK) {
        return refuse(text, why);
    }
    hundredths = read_hundredths(text, &at);
    while (at < text.size && text.data[at] == ' ') {
        at++;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        uint64_t part = hundredths * units[i].bytes / 100;

        if (!bytes_equal_string(bytes_slice(text, at, text.size), units[i].name) ||
            (units[i].bytes == 1 && bytes_find(text, '.') >= 0)) {
            continue;
        }
        if (number > (most - part) / units[i].bytes) {
            return fail(why, ERROR_RANGE, "\"%.*s\" is more than %llu PiB", BYTES_ARG(text),
                        (unsigned long long)(most >> 50));
        }
        *size = number * units[i].bytes + part;
        return OK;
    }
    return refuse(text, why);
}

enum error byte_size_parse_first_forms(struct bytes text, uint64_t most, uint64_t *size,
                                       struct reason *why)
{
    return bytes_find(text, ' ') >= 0 || bytes_find(text, '.') >= 0
               ? refuse(text, why)
               : byte_size_parse(text, most, size, why);
}

void byte_size_format(uint64_t size, char text[BYTE_SIZE_TEXT_MAX])
{
    static const char *const names[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    uint64_t whole = size, rest = 0;
    size_t unit = 0;

    while (whole >= 1024 && unit + 1 < sizeof names / sizeof names[0]) {
        rest = whole % 1024;
        whole /= 1024;
        unit++;
    }
    if (unit == 0) {
        snprintf(text, BYTE_SIZE_TEXT_MAX, "%llu B", (unsigned long long)whole);
    } else {
        snprintf(text, BYTE_SIZE_TEXT_MAX, "%llu.%llu %s", (unsigned long long)whole,
                 (unsigned long long)(rest * 10 / 1024), names[unit]);
    }
}
