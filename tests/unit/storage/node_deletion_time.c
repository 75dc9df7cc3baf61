/* A clock that jumps ahead makes nothing old at once. */

#include "node/core/deletion_time.h"
#include "tests/lib/test.h"

constexpr uint64_t HOUR_MS = 3600 * 1000;
constexpr uint64_t YEAR_MS = 365ull * 24 * HOUR_MS;
constexpr uint64_t BEGIN = 1700000000000;

/* Look each minute, from one time of the steady clock to another. */
static void look(struct deletion_time *time, uint64_t from_ms, uint64_t to_ms, uint64_t ahead_ms)
{
    for (uint64_t steady_ms = from_ms; steady_ms < to_ms; steady_ms += 60000) {
        deletion_time_poll(time, steady_ms, BEGIN + steady_ms + ahead_ms, BEGIN);
    }
}

static void test_deletion_time__is_the_time(void **)
{
    struct deletion_time time = {.n = 0};

    assert_int_equal(deletion_time_at(&time, 5), 0);
    look(&time, 1000, 50 * HOUR_MS, 0);
    assert_int_equal(deletion_time_at(&time, 50 * HOUR_MS), BEGIN + 50 * HOUR_MS);
}

static void test_deletion_time__believes_a_jump_after_a_day(void **)
{
    struct deletion_time time = {.n = 0};

    look(&time, 1000, 2 * HOUR_MS, 0);
    look(&time, 2 * HOUR_MS, 20 * HOUR_MS, YEAR_MS);
    assert_int_equal(deletion_time_at(&time, 20 * HOUR_MS), BEGIN + 20 * HOUR_MS);
    look(&time, 20 * HOUR_MS, 28 * HOUR_MS, YEAR_MS);
    assert_int_equal(deletion_time_at(&time, 28 * HOUR_MS), BEGIN + 28 * HOUR_MS + YEAR_MS);
}

static void test_deletion_time__follows_a_clock_that_is_set_back(void **)
{
    struct deletion_time time = {.n = 0};

    look(&time, 1000, 30 * HOUR_MS, YEAR_MS);
    assert_int_equal(deletion_time_at(&time, 30 * HOUR_MS), BEGIN + 30 * HOUR_MS + YEAR_MS);
    look(&time, 30 * HOUR_MS, 30 * HOUR_MS + 60000, 0);
    assert_int_equal(deletion_time_at(&time, 31 * HOUR_MS), BEGIN + 31 * HOUR_MS);
}

static void test_deletion_time__distrusts_a_clock_far_ahead_of_the_log(void **)
{
    struct deletion_time time = {.n = 0};

    deletion_time_poll(&time, 1000, BEGIN + YEAR_MS, BEGIN);
    assert_int_equal(deletion_time_at(&time, 1000), 0);
    deletion_time_poll(&time, 5000, BEGIN + YEAR_MS, BEGIN);
    assert_int_equal(deletion_time_at(&time, 5000), BEGIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deletion_time__is_the_time),
        cmocka_unit_test(test_deletion_time__believes_a_jump_after_a_day),
        cmocka_unit_test(test_deletion_time__follows_a_clock_that_is_set_back),
        cmocka_unit_test(test_deletion_time__distrusts_a_clock_far_ahead_of_the_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
