#include "raft/log_clock.h"
#include "tests/lib/test.h"

/* The median of clocks: one that is a day off is never it, and of two the earlier counts. */

constexpr int64_t DAY = 86400000;

static int64_t median(int64_t a, int64_t b, int64_t c, size_t n)
{
    int64_t offsets[] = {a, b, c};

    return log_clock_median(offsets, n);
}

static void test_log_clock__one_that_is_off_decides_nothing(void **)
{
    assert_int_equal(median(DAY, 5, 7, 3), 7);
    assert_int_equal(median(-DAY, 5, 7, 3), 5);
    assert_int_equal(median(5, DAY, -DAY, 3), 5);
}

static void test_log_clock__of_two_the_earlier_counts(void **)
{
    assert_int_equal(median(DAY, 5, 0, 2), 5);
    assert_int_equal(median(5, -DAY, 0, 2), -DAY);
    assert_int_equal(median(DAY, 0, 0, 1), DAY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_log_clock__one_that_is_off_decides_nothing),
        cmocka_unit_test(test_log_clock__of_two_the_earlier_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
