/* Sizes, durations and past times as people write them. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "base/text/instant.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>

constexpr unsigned ROUNDS = 20000;
constexpr uint64_t HOUR_MS = 3600000;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

/* Below limit; the same in every run. */
static uint64_t draw(uint64_t limit)
{
    static uint64_t count;

    return hash_bytes(count++, BYTES_NONE) % limit;
}

static void test_size__is_its_number_times_its_unit_or_out_of_range(void **)
{
    static const struct {
        const char *name;
        uint64_t bytes;
    } units[] = {{"", 1},
                 {"B", 1},
                 {"kB", 1000},
                 {"MB", 1000000},
                 {"GB", 1000000000},
                 {"TB", 1000000000000},
                 {"KiB", 1 << 10},
                 {"MiB", 1 << 20},
                 {"GiB", 1 << 30},
                 {"TiB", UINT64_C(1) << 40}};

    for (unsigned round = 0; round < ROUNDS; round++) {
        uint64_t number = draw(UINT64_MAX) >> draw(64), most = UINT64_MAX >> draw(14), size = 0,
                 product;
        size_t unit = draw(COUNT(units));
        int spaces = (int)draw(3);
        bool fits = !ckd_mul(&product, number, units[unit].bytes) && product <= most;
        enum error expected = fits ? OK : ERROR_RANGE;
        char text[40];

        snprintf(text, sizeof text, "%" PRIu64 "%*s%s", number, spaces, "", units[unit].name);
        assert_int_equal(byte_size_parse(bytes_of_string(text), most, &size, NULL), expected);
        assert_int_equal(size, fits ? product : 0);
        assert_int_equal(byte_size_parse_first_forms(bytes_of_string(text), most, &size, NULL),
                         spaces > 0 ? ERROR_INVALID : expected);
    }
}

static void test_size__refuses_what_could_mean_two_things(void **)
{
    static const char *const bad[] = {"",      " ",     "GiB",     " 1GiB", "1GiB ", "1.5",
                                      "1.GiB", ".5GiB", "1.500GB", "-1",    "+1",    "1G",
                                      "1KB",   "1gib",  "1Gb",     "0x10",  "1 0"};
    uint64_t size;

    for (size_t i = 0; i < COUNT(bad); i++) {
        assert_int_equal(byte_size_parse(bytes_of_string(bad[i]), UINT64_MAX, &size, NULL),
                         ERROR_INVALID);
    }
}

static void test_duration__is_the_sum_of_its_parts_and_survives_being_written(void **)
{
    static const struct {
        const char *name;
        uint64_t ms;
    } units[] = {{"w", 7 * DAY_MS}, {"d", DAY_MS}, {"h", HOUR_MS},
                 {"m", 60000},      {"s", 1000},   {"ms", 1}};

    for (unsigned round = 0; round < ROUNDS; round++) {
        uint64_t parts = 1 + draw(63), sum = 0, ms = 0, first_ms = 0;
        char text[DURATION_TEXT_MAX] = "";
        enum error expected;

        for (size_t i = 0, used = 0; i < COUNT(units); i++) {
            uint64_t count = draw(600) >> draw(10);

            if (parts >> i & 1) {
                used += (size_t)snprintf(text + used, sizeof text - used, "%" PRIu64 "%s", count,
                                         units[i].name);
                sum += count * units[i].ms;
            }
        }
        expected = sum == 0 ? ERROR_INVALID : sum > 3650 * DAY_MS ? ERROR_RANGE : OK;
        assert_int_equal(duration_parse(bytes_of_string(text), &ms, NULL), expected);
        assert_int_equal(ms, expected == OK ? sum : 0);
        assert_int_equal(
            duration_parse_as(bytes_of_string(text), DURATION_FIRST_FORMS, &first_ms, NULL),
            parts & 1 ? ERROR_INVALID : expected);
        duration_format_exact(sum, text);
        assert_int_equal(duration_parse_as(bytes_of_string(text),
                                           DURATION_OR_ZERO | DURATION_CENTURY, &ms, NULL),
                         OK);
        assert_int_equal(ms, sum);
    }
}

static void test_duration__rules_change_only_the_limits(void **)
{
    static const struct {
        const char *text;
        unsigned rules;
        enum error error;
    } cases[] = {{"0", 0, ERROR_INVALID},
                 {"0", DURATION_OR_ZERO, OK},
                 {"0d", DURATION_OR_ZERO, OK},
                 {"", DURATION_OR_ZERO, ERROR_INVALID},
                 {"5", DURATION_OR_ZERO, ERROR_INVALID},
                 {"1h0", DURATION_OR_ZERO, ERROR_INVALID},
                 {"3650d1ms", DURATION_OR_ZERO, ERROR_RANGE},
                 {"36500d", DURATION_CENTURY, OK},
                 {"36501d", DURATION_CENTURY, ERROR_RANGE},
                 {"18446744073709551615w", 0, ERROR_RANGE},
                 {"1y", 0, ERROR_INVALID},
                 {"1y2w", DURATION_YEARS, OK},
                 {"11y", DURATION_YEARS, ERROR_RANGE},
                 {"1000000000ms", 0, OK},
                 {"1000000000ms", DURATION_FIRST_FORMS, ERROR_INVALID}};
    uint64_t ms;

    for (size_t i = 0; i < COUNT(cases); i++) {
        if (duration_parse_as(bytes_of_string(cases[i].text), cases[i].rules, &ms, NULL) !=
            cases[i].error) {
            fail_msg("\"%s\" under the rules %u", cases[i].text, cases[i].rules);
        }
    }
}

static void test_duration__a_bare_number_counts_the_unit_of_its_setting(void **)
{
    uint64_t hours;

    assert_int_equal(duration_parse_count(BYTES_LITERAL("100000"), HOUR_MS, &hours), OK);
    assert_int_equal(hours, 100000);
    assert_int_equal(duration_parse_count(BYTES_LITERAL("1w"), HOUR_MS, &hours), OK);
    assert_int_equal(hours, 168);
    assert_int_equal(duration_parse_count(BYTES_LITERAL("90m"), HOUR_MS, &hours), ERROR_INVALID);
    assert_int_equal(duration_parse_count(BYTES_NONE, HOUR_MS, &hours), ERROR_INVALID);
}

static void test_instant__is_a_time_or_so_long_ago(void **)
{
    static const char *const same[] = {"2026-12-24T17:00:00Z",      "2026-12-24T18:00:00+01:00",
                                       "2026-12-24T18:00:00 01:00", "2026-12-24 18:00:00 0100",
                                       "2026-12-24 17:00",          "1d2h"};
    uint64_t then_ms = 0, ms = 0;

    assert_int_equal(clock_parse(bytes_of_string(same[0]), &then_ms), OK);
    for (size_t i = 0; i < COUNT(same); i++) {
        assert_int_equal(instant_parse(bytes_of_string(same[i]), then_ms + 26 * HOUR_MS, &ms, NULL),
                         OK);
        assert_int_equal(ms, then_ms);
    }
    assert_int_equal(instant_parse(BYTES_LITERAL("2026-12-24"), then_ms, &ms, NULL), OK);
    assert_int_equal(ms, then_ms - 17 * HOUR_MS);
    assert_int_equal(instant_parse(BYTES_LITERAL("2026-02-30"), then_ms, &ms, NULL), ERROR_INVALID);
    assert_int_equal(instant_parse(BYTES_LITERAL("36500d"), then_ms, &ms, NULL), OK);
    assert_int_equal(ms, 0);
    assert_int_equal(instant_parse(BYTES_LITERAL("yesterday"), then_ms, &ms, NULL), ERROR_INVALID);
    assert_int_equal(instant_parse(BYTES_NONE, then_ms, &ms, NULL), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_size__is_its_number_times_its_unit_or_out_of_range),
        cmocka_unit_test(test_size__refuses_what_could_mean_two_things),
        cmocka_unit_test(test_duration__is_the_sum_of_its_parts_and_survives_being_written),
        cmocka_unit_test(test_duration__rules_change_only_the_limits),
        cmocka_unit_test(test_duration__a_bare_number_counts_the_unit_of_its_setting),
        cmocka_unit_test(test_instant__is_a_time_or_so_long_ago),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
