#include "node/core/peers/retry.h"
#include "tests/lib/test.h"

static void test_retry__pauses_grow_up_to_a_limit(void **)
{
    static const uint64_t most_ms[] = {250, 500, 1000, 2000, 4000, 8000, 8000, 8000};
    struct retry retry = retry_within(RETRY_LIMIT_MS);
    uint64_t pause_ms;

    for (size_t i = 0; i < sizeof most_ms / sizeof most_ms[0]; i++) {
        assert_true(retry_plan(&retry, 0, &pause_ms));
        assert_in_range(pause_ms, most_ms[i] / 2, most_ms[i]);
    }
    assert_true(retry_plan(&retry, 9000, &pause_ms));
    assert_int_equal(pause_ms, 9000);
    assert_false(retry_plan(&retry, RETRY_LIMIT_MS + 1, &pause_ms));
    retry = retry_within(0);
    assert_false(retry_plan(&retry, 0, &pause_ms));
}

static void test_retry__only_some_statuses_may_pass(void **)
{
    static const unsigned passing[] = {408, 429, 500, 502, 503, 504};
    static const unsigned lasting[] = {200, 302, 401, 404, 501, 507};

    for (size_t i = 0; i < sizeof passing / sizeof passing[0]; i++) {
        assert_true(retry_status_may_pass(passing[i]));
        assert_false(retry_status_may_pass(lasting[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_retry__pauses_grow_up_to_a_limit),
        cmocka_unit_test(test_retry__only_some_statuses_may_pass),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
