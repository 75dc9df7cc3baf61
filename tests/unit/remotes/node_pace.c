/* When a transfer counts as crawling. */

#include "node/content/pace.h"
#include "tests/lib/test.h"

constexpr uint64_t KIB = 1024;
constexpr uint64_t MUCH = UINT64_C(1) << 40;
constexpr int STEPS = 6;

/* One window at this rate. */
static enum pace_verdict run(struct pace *pace, uint64_t *now_ms, uint64_t rate, uint64_t left,
                             uint64_t wanted)
{
    pace_count(pace, *now_ms, rate * PACE_WINDOW_MS / 1000);
    assert_int_equal(pace_judge(pace, *now_ms + PACE_WINDOW_MS - 1, left, wanted), PACE_GO_ON);
    *now_ms += PACE_WINDOW_MS;
    return pace_judge(pace, *now_ms, left, wanted);
}

static void test_pace__verdicts(void **)
{
    /* The verdicts are '.' to go on, 'c' to change, and 'x' to give up. */
    static const struct {
        uint64_t wanted, left, rates[STEPS];
        const char *verdicts;
    } rows[] = {
        {PACE_SAME_SOURCE, MUCH, {16 * KIB, 16 * KIB - 1, 16 * KIB}, ".c."},
        {PACE_OTHER_SOURCE, MUCH, {1024 * KIB, 125 * KIB, 9000 * KIB}, ".c."},
        /* The link is slow, and then becomes much slower. */
        {PACE_OTHER_SOURCE,
         MUCH,
         {80 * KIB, 80 * KIB, 80 * KIB, 20 * KIB, 19 * KIB, 19 * KIB},
         "cc..c."},
        {PACE_SAME_SOURCE, MUCH, {100, 100, 100}, "ccx"},
        {PACE_SAME_SOURCE, MUCH, {100, 100, KIB, 100, 100, 100}, "cc.ccx"},
        /* The end is near. */
        {PACE_SAME_SOURCE, 1000, {100, 99}, ".c"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char verdicts[STEPS + 1] = "";
        struct pace pace = {};
        uint64_t now_ms = 1;

        for (size_t step = 0; rows[i].verdicts[step] != '\0'; step++) {
            verdicts[step] =
                ".cx"[run(&pace, &now_ms, rows[i].rates[step], rows[i].left, rows[i].wanted)];
        }
        assert_string_equal(verdicts, rows[i].verdicts);
    }
}

static void test_pace__waiting_is_not_crawling(void **)
{
    struct pace pace = {};

    assert_int_equal(pace_judge(&pace, 60000, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
    pace_count(&pace, 60000, 1);
    pace_interrupt(&pace, 119000);
    assert_int_equal(pace_judge(&pace, 120000, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
    pace_count(&pace, 120000, 1);
    assert_int_equal(pace_judge(&pace, 120001, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
    assert_int_equal(pace_judge(&pace, 180000, MUCH, PACE_SAME_SOURCE), PACE_CHANGE);
}

static void test_pace__silence_ends_a_connection_once(void **)
{
    struct pace pace = {};
    uint64_t now_ms = 1;

    assert_int_equal(run(&pace, &now_ms, 9000 * KIB, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
    assert_int_equal(pace_judge(&pace, PACE_SILENT_MS, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
    assert_int_equal(pace_judge(&pace, PACE_SILENT_MS + 1, MUCH, PACE_SAME_SOURCE), PACE_CHANGE);
    assert_int_equal(pace_judge(&pace, 100000, MUCH, PACE_SAME_SOURCE), PACE_GO_ON);
}

static void test_pace__congestion(void **)
{
    assert_true(pace_is_congested(59, 125 * KIB));
    assert_true(pace_is_congested(1, 4 * KIB));
    assert_false(pace_is_congested(59, 4 * KIB - 1)); /* The link is dead. */
    assert_false(pace_is_congested(2, 128 * KIB));    /* The others are fine. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pace__verdicts),
        cmocka_unit_test(test_pace__waiting_is_not_crawling),
        cmocka_unit_test(test_pace__silence_ends_a_connection_once),
        cmocka_unit_test(test_pace__congestion),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
