#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/text/time_zone.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <time.h>

/* Against the C library, which reads the same rules, hour by hour over two years, and at edges. */

static const char *const rules[] = {
    "UTC0",
    "CET-1CEST,M3.5.0,M10.5.0/3",
    "EST5EDT,M3.2.0,M11.1.0",
    "NZST-12NZDT,M9.5.0,M4.1.0/3",
    "<-03>3",
    "<+0545>-5:45",
    "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
    "IST-2IDT,M3.4.4/26,M10.5.0",
    "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",
};

static struct time_zone zone_of(const char *rule)
{
    struct time_zone zone;
    struct reason why;

    if (time_zone_parse(rule, &zone, &why) != OK) {
        fail_msg("%s", why.text);
    }
    return zone;
}

static void test_time_zone__agrees_with_the_c_library(void **)
{
    time_t from = 1767225600, at; /* 2026-01-01 */
    struct tm local;
    size_t i;

    for (i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        struct time_zone zone = zone_of(rules[i]);

        assert_int_equal(setenv("TZ", rules[i], 1), 0);
        tzset();
        for (at = from; at < from + (time_t)2 * 365 * 86400; at += 1800) {
            assert_non_null(localtime_r(&at, &local));
            if (time_zone_offset(&zone, (uint64_t)at * 1000) * 60 != local.tm_gmtoff) {
                fail_msg("%s at %lld: %d minutes, not %ld", rules[i], (long long)at,
                         time_zone_offset(&zone, (uint64_t)at * 1000), local.tm_gmtoff / 60);
            }
        }
    }
}

static void test_time_zone__tells_the_next_change(void **)
{
    struct time_zone zone = zone_of("CET-1CEST,M3.5.0,M10.5.0/3"), fixed = zone_of("<-03>3");
    uint64_t at, spring, autumn;

    assert_int_equal(clock_parse(BYTES_LITERAL("2026-12-01T00:00:00Z"), &at), OK);
    assert_int_equal(clock_parse(BYTES_LITERAL("2027-03-28T01:00:00Z"), &spring), OK);
    assert_int_equal(clock_parse(BYTES_LITERAL("2027-10-31T01:00:00Z"), &autumn), OK);
    assert_int_equal(time_zone_next(&zone, at), spring);
    assert_int_equal(time_zone_next(&zone, spring), autumn);
    assert_int_equal(time_zone_offset(&zone, spring - 1), 60);
    assert_int_equal(time_zone_offset(&zone, spring), 120);
    assert_int_equal(time_zone_offset(&zone, autumn), 60);
    assert_int_equal(time_zone_next(&fixed, at), UINT64_MAX);
}

static void test_time_zone__refuses_what_it_does_not_understand(void **)
{
    static const char *const bad[] = {"",
                                      "CET",
                                      "C1",
                                      "CET-1CEST",
                                      "CET-99",
                                      "CET-1CEST,J60,J300",
                                      "CET-1CEST,M13.1.0,M10.5.0",
                                      "CET-1CEST,M3.6.0,M10.5.0",
                                      "CET-1CEST,M3.5.0",
                                      "<+01",
                                      "CET-1CEST,M3.5.0,M10.5.0/3x",
                                      "CET-1CEST,M0.5.0,M10.5.0"};
    struct time_zone zone;
    struct reason why;
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (time_zone_parse(bad[i], &zone, &why) != ERROR_INVALID) {
            fail_msg("'%s' was taken", bad[i]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_time_zone__agrees_with_the_c_library),
        cmocka_unit_test(test_time_zone__tells_the_next_change),
        cmocka_unit_test(test_time_zone__refuses_what_it_does_not_understand),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
