/* When certificates are renewed, for lifetimes from a day to three months. */

#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "node/cluster/acme/schedule.h"
#include "tests/lib/test.h"

constexpr uint64_t MINUTE_MS = 60000;
constexpr uint64_t HOUR_MS = 60 * MINUTE_MS;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;
constexpr uint64_t BEGINS_MS = 1767225600000; /* 2026-01-01 */

static const unsigned lifetimes[] = {1, 6, 45, 90};

static struct tls_period period_of(unsigned days)
{
    return (struct tls_period){BEGINS_MS / 1000, (int64_t)((BEGINS_MS + days * DAY_MS) / 1000)};
}

static void test_pause__grows_with_each_failure(void **)
{
    const struct tls_period day = period_of(1), months = period_of(90);

    assert_int_equal(schedule_pause_ms(0, NULL, 0), 0);
    assert_int_equal(schedule_pause_ms(1, NULL, 0), MINUTE_MS);
    assert_int_equal(schedule_pause_ms(2, NULL, 0), 10 * MINUTE_MS);
    assert_int_equal(schedule_pause_ms(3, NULL, 0), 100 * MINUTE_MS);
    assert_int_equal(schedule_pause_ms(1000, NULL, 0), DAY_MS);
    assert_int_equal(schedule_pause_ms(4, &day, BEGINS_MS + 16 * HOUR_MS), 30 * MINUTE_MS);
    assert_int_equal(schedule_pause_ms(4, &months, BEGINS_MS + 60 * DAY_MS), DAY_MS);
    assert_int_equal(schedule_pause_ms(50, &months, BEGINS_MS + 90 * DAY_MS), 15 * MINUTE_MS);
    assert_int_equal(schedule_pause_ms(50, &months, BEGINS_MS + 99 * DAY_MS), DAY_MS);
}

static void test_pause__leaves_a_try_just_before_the_end(void **)
{
    for (size_t i = 0; i < sizeof lifetimes / sizeof lifetimes[0]; i++) {
        const struct tls_period held = period_of(lifetimes[i]);
        uint64_t ends_ms = (uint64_t)held.ends_s * 1000, last_ms = 0;
        uint64_t now_ms = schedule_renewal_ms(&held, NULL);
        unsigned failures = 0, before_warning = 0;

        assert_int_equal(ends_ms - now_ms, lifetimes[i] * DAY_MS / 3);
        for (; now_ms < ends_ms; now_ms += schedule_pause_ms(++failures, &held, now_ms)) {
            last_ms = now_ms;
            before_warning += !tls_period_ends_soon(&held, now_ms);
        }
        assert_true(ends_ms - last_ms <= 15 * MINUTE_MS);
        assert_true(before_warning >= 8 && failures <= 50);
    }
}

static void test_renewal__is_in_the_window_and_before_any_warning(void **)
{
    for (size_t i = 0; i < sizeof lifetimes / sizeof lifetimes[0]; i++) {
        const struct tls_period held = period_of(lifetimes[i]);
        uint64_t tenth_ms = lifetimes[i] * DAY_MS / 10;

        for (uint64_t n = 0; n < 1400;
             n++) { /* Windows from before its beginning to after its end. */
            uint64_t begins_ms = BEGINS_MS - 2 * tenth_ms + n % 14 * tenth_ms;
            const struct advice advice = {begins_ms, begins_ms + tenth_ms, n * 0x9e3779b97f4a7c15};
            uint64_t at_ms = schedule_renewal_ms(&held, &advice);

            assert_true(at_ms < advice.ends_ms);
            assert_true(at_ms >= advice.begins_ms || at_ms == BEGINS_MS + 8 * tenth_ms);
            assert_false(tls_period_ends_soon(&held, at_ms));
        }
    }
}

static bool read_window(const char *start, const char *end, struct advice *advice)
{
    json_t *answer = json_pack("{s:{s:s?, s:s?}}", "suggestedWindow", "start", start, "end", end);
    bool is_read = schedule_read_advice(answer, advice);

    json_decref(answer);
    return is_read;
}

static void test_advice__needs_a_window_that_ends_after_it_begins(void **)
{
    struct advice advice = {};

    assert_true(
        read_window("2026-01-01T00:00:00Z", "2026-01-01T02:00:00.000000001+01:00", &advice));
    assert_false(read_window("2026-01-02T00:00:00Z", "2026-01-02T00:00:00Z", &advice));
    assert_false(read_window("2026-01-03T00:00:00Z", "2026-01-02T00:00:00Z", &advice));
    assert_false(read_window("soon", "2026-01-02T00:00:00Z", &advice));
    assert_false(read_window("2026-01-02T00:00:00Z", NULL, &advice));
    assert_false(schedule_read_advice(json_null(), &advice));
    assert_int_equal(advice.begins_ms, BEGINS_MS);
    assert_int_equal(advice.ends_ms, BEGINS_MS + HOUR_MS);
}

static void test_advice__is_asked_for_as_the_authority_wants(void **)
{
    assert_int_equal(schedule_advice_pause_ms(0), 6 * HOUR_MS);
    assert_int_equal(schedule_advice_pause_ms(1000), MINUTE_MS);
    assert_int_equal(schedule_advice_pause_ms(HOUR_MS), HOUR_MS);
    assert_int_equal(schedule_advice_pause_ms(9 * DAY_MS), DAY_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pause__grows_with_each_failure),
        cmocka_unit_test(test_pause__leaves_a_try_just_before_the_end),
        cmocka_unit_test(test_renewal__is_in_the_window_and_before_any_warning),
        cmocka_unit_test(test_advice__needs_a_window_that_ends_after_it_begins),
        cmocka_unit_test(test_advice__is_asked_for_as_the_authority_wants),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
