/* The turns of event loops: their durations and their causes. */

#include "base/turn.h"
#include "base/turn_cause.h"
#include "base/turn_record.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>
#include <uv.h>

constexpr uint64_t MS = 1000000;

static const struct turn_cause route = {"GET", "/v2/"}, job = {"job", "content/repair.c"};

static void expect(struct turn_share turn, const char *cause, uint64_t ms)
{
    char text[TURN_TEXT_MAX];

    turn_cause_format(turn.cause, text);
    assert_string_equal(text, cause);
    assert_int_equal(turn.ns, ms * MS);
}

static void test_turn__the_cause_is_the_largest_sum(void **)
{
    static const char many[2 * TURN_SHARES] = "";
    struct turn_record record = {.count = 0};

    turn_record_begin(&record, 0);
    turn_record_switch(&record, route, 1 * MS);
    turn_record_switch(&record, job, 4 * MS);
    turn_record_switch(&record, route, 8 * MS);
    expect(turn_record_end(&record, 10 * MS), "GET /v2/", 10);
    turn_record_begin(&record, 20 * MS);
    turn_record_switch(&record, route, 22 * MS);
    expect(turn_record_end(&record, 23 * MS), "other", 3);
    turn_record_begin(&record, 100 * MS);
    for (unsigned i = 0; i < sizeof many; i++) {
        turn_record_switch(&record, TURN_CAUSE(NULL, &many[i]), (100 + i) * MS);
    }
    turn_record_switch(&record, job, (100 + sizeof many) * MS);
    expect(turn_record_end(&record, 9100 * MS), "job content/repair", 9000);
    assert_int_equal(record.count, 3);
    assert_int_equal(record.sum_ns, 9013 * MS);
    for (unsigned i = 0; i < TURN_BUCKETS; i++) {
        assert_int_equal(record.buckets[i], turn_buckets_ms[i] == 5 || turn_buckets_ms[i] == 10);
    }
}

static void test_turn__the_longest_expires_and_may_be_running(void **)
{
    struct turn_record record = {.count = 0};

    turn_record_begin(&record, 0);
    turn_record_switch(&record, route, 0);
    (void)turn_record_end(&record, 50 * MS);
    expect(turn_record_longest(&record, 2 * TURN_WINDOW_NS - 1), "GET /v2/", 50);
    expect(turn_record_longest(&record, 2 * TURN_WINDOW_NS), "other", 0);
    turn_record_begin(&record, TURN_WINDOW_NS);
    turn_record_switch(&record, job, TURN_WINDOW_NS);
    expect(turn_record_longest(&record, TURN_WINDOW_NS + 40 * MS), "GET /v2/", 50);
    expect(turn_record_longest(&record, TURN_WINDOW_NS + 60 * MS), "job content/repair", 60);
    assert_int_equal(record.count, 1);
}

/* --- a real loop ------------------------------------------------------------------------------ */

static struct turn_record seen;
static uv_timer_t timer;
static uint64_t began_ns, looked_ns;

static void keep(const char *loop, const struct turn_record *record, struct buffer *)
{
    assert_string_equal(loop, "test");
    seen = *record;
}

static void look_cb(uv_timer_t *handle)
{
    turn_each_loop(keep, NULL);
    looked_ns = uv_hrtime();
    uv_close((uv_handle_t *)handle, NULL);
}

static void sleep_cb(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    uv_sleep(30); /* Before anything tells the watch that the turn has begun. */
    uv_close((uv_handle_t *)poll, NULL);
    assert_int_equal(uv_timer_start(&timer, look_cb, 1, 0), 0);
}

static void on_alarm(int number)
{
    (void)number;
}

static void test_turn__an_io_callback_counts(void **)
{
    uv_loop_t loop;
    uv_poll_t poll;
    int ends[2];

    assert_int_equal(pipe(ends), 0);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_timer_init(&loop, &timer), 0);
    assert_int_equal(uv_poll_init(&loop, &poll, ends[1]), 0);
    assert_int_equal(uv_poll_start(&poll, UV_WRITABLE, sleep_cb), 0);
    turn_run_loop(&loop, "test");
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_true(turn_record_longest(&seen, looked_ns).ns >= 30 * MS);
    close(ends[0]);
    close(ends[1]);
}

/* A signal makes libuv poll again and forget the wait before it. */
static void test_turn__an_interrupted_wait_does_not_count(void **)
{
    const struct itimerval every = {{0, 5000}, {0, 5000}}, never = {{0, 0}, {0, 0}};
    uv_loop_t loop;

    assert_true(signal(SIGALRM, on_alarm) != SIG_ERR);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_timer_init(&loop, &timer), 0);
    assert_int_equal(setitimer(ITIMER_REAL, &every, NULL), 0);
    assert_int_equal(uv_timer_start(&timer, look_cb, 300, 0), 0);
    began_ns = uv_hrtime();
    turn_run_loop(&loop, "test");
    assert_int_equal(setitimer(ITIMER_REAL, &never, NULL), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    /* A busy machine can lengthen the turns, but the wait must be missing from their sum. */
    (void)turn_record_end(&seen, looked_ns);
    assert_true(seen.sum_ns + 50 * MS < looked_ns - began_ns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_turn__the_cause_is_the_largest_sum),
        cmocka_unit_test(test_turn__the_longest_expires_and_may_be_running),
        cmocka_unit_test(test_turn__an_io_callback_counts),
        cmocka_unit_test(test_turn__an_interrupted_wait_does_not_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
