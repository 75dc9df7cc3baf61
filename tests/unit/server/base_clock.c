#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "tests/lib/test.h"

/* Times as text: what is written can be read, what is no time is refused. */

static void test_clock__reads_what_it_writes(void **)
{
    static const uint64_t times[] = {0, 1, 951782400000, 1795392000123, 4102444799999};
    char text[CLOCK_TEXT_MAX];
    uint64_t back;
    size_t i;

    for (i = 0; i < sizeof times / sizeof times[0]; i++) {
        clock_format(times[i], text);
        assert_int_equal(clock_parse(bytes_of_string(text), &back), OK);
        assert_int_equal(back, times[i]);
    }
    assert_int_equal(clock_parse(bytes_of_string("2024-02-29T23:59:59Z"), &back), OK);
    clock_format(back, text);
    assert_string_equal(text, "2024-02-29T23:59:59.000Z");
}

/* The same moment as `date`, calendars, Go and Python write it. */
static void test_clock__takes_any_offset_and_fraction(void **)
{
    static const struct {
        const char *text;
        unsigned ms;
    } same[] = {{"2026-12-24T17:00:00Z", 0},
                {"2026-12-24T18:00:00+01:00", 0},
                {"2026-12-24T11:30:00-05:30", 0},
                {"2026-12-25T07:00:00+14:00", 0},
                {"2026-12-24T17:00:00-00:00", 0},
                {"2026-12-24T18:00:00+0100", 0},
                {"2026-12-24 18:00:00+01:00", 0},
                {"2026-12-24t17:00:00z", 0},
                {"2026-12-24T17:00:00.5Z", 500},
                {"2026-12-24T18:00:00,123456789+01:00", 123},
                {"2026-12-24T18:00:00.000999+01:00", 0}};
    uint64_t expected, found;
    size_t i;

    assert_int_equal(clock_parse(BYTES_LITERAL("2026-12-24T17:00:00Z"), &expected), OK);
    for (i = 0; i < sizeof same / sizeof same[0]; i++) {
        if (clock_parse(bytes_of_string(same[i].text), &found) != OK ||
            found != expected + same[i].ms) {
            fail_msg("%s", same[i].text);
        }
    }
}

static void test_clock__refuses_what_is_no_time(void **)
{
    static const char *const bad[] = {"",
                                      "2023-02-29T00:00:00Z",
                                      "2024-13-01T00:00:00Z",
                                      "2024-00-01T00:00:00Z",
                                      "2024-01-32T00:00:00Z",
                                      "2024-01-01T24:00:00Z",
                                      "2024-01-01T00:60:00Z",
                                      "2024-01-01T00:00:61Z",
                                      "1969-12-31T23:59:59Z",
                                      "2024-01-01T00:00:00",
                                      "2024-01-01_00:00:00Z",
                                      "2024-01-01T00:00:00+",
                                      "2024-01-01T00:00:00.Z",
                                      "2024-01-01T00:00:00+24:00",
                                      "2024-01-01T00:00:00+01:60",
                                      "2024-01-01T00:00:00+01:00Z",
                                      "2024-01-01T00:00:00+01",
                                      "1970-01-01T00:30:00+01:00",
                                      "2024-01-01T00:00:00.12xZ",
                                      "2024-01-01T00:00:00+00:0",
                                      "+024-01-01T00:00:00Z"};
    uint64_t back;
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(clock_parse(bytes_of_string(bad[i]), &back), ERROR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clock__reads_what_it_writes),
        cmocka_unit_test(test_clock__takes_any_offset_and_fraction),
        cmocka_unit_test(test_clock__refuses_what_is_no_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
