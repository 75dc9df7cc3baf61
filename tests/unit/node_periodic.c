/* The timer and the closing sequence of background jobs. */

#include "base/assert.h"
#include "node/core/periodic.h"
#include "tests/lib/test.h"

#include <uv.h>

#define HOUR_MS 3600000u

struct owner {
    uv_loop_t loop;
    struct periodic job;
    unsigned ticks;
    bool is_released, is_closed;
};

static void tick(struct periodic *job)
{
    container_of(job, struct owner, job)->ticks++;
}

static void release(struct periodic *job)
{
    container_of(job, struct owner, job)->is_released = true;
}

static void closed_cb(void *data)
{
    struct owner *owner = data;

    assert_true(owner->is_released && !owner->is_closed);
    owner->is_closed = true;
}

static void owner_open(struct owner *owner)
{
    *owner = (struct owner){.ticks = 0};
    assert_int_equal(uv_loop_init(&owner->loop), 0);
    periodic_init(&owner->job, &owner->loop, tick, release);
}

/* Until nothing is planned. */
static void run(struct owner *owner)
{
    assert_int_equal(uv_run(&owner->loop, UV_RUN_DEFAULT), 0);
}

static void assert_closes(struct owner *owner)
{
    assert_false(owner->is_released); /* Never inside a call of the owner. */
    run(owner);
    assert_true(owner->is_closed);
    assert_int_equal(uv_loop_close(&owner->loop), 0);
}

static void test_periodic__ticks_as_planned(void **state)
{
    struct owner owner;

    (void)state;
    owner_open(&owner);
    periodic_after(&owner.job, HOUR_MS);
    periodic_soon(&owner.job, 1);
    periodic_soon(&owner.job, HOUR_MS);
    assert_true(uv_timer_get_due_in(&owner.job.timer) <= 1);
    run(&owner);
    periodic_soon(&owner.job, 1);
    run(&owner);
    assert_int_equal(owner.ticks, 2);
    periodic_every(&owner.job, 1);
    while (owner.ticks < 5) {
        assert_int_not_equal(uv_run(&owner.loop, UV_RUN_ONCE), 0);
    }
    periodic_pause(&owner.job);
    run(&owner);
    periodic_close(&owner.job, closed_cb, &owner);
    assert_closes(&owner);
}

static void test_periodic__a_close_waits_for_all_work_and_ends_the_ticks(void **state)
{
    struct owner owner;

    (void)state;
    owner_open(&owner);
    periodic_after(&owner.job, 0);
    for (int i = 0; i < 3; i++) {
        periodic_begin(&owner.job);
    }
    assert_true(periodic_end(&owner.job));
    periodic_close(&owner.job, closed_cb, &owner);
    assert_false(periodic_end(&owner.job));
    periodic_after(&owner.job, 0);
    run(&owner);
    assert_true(periodic_is_closing(&owner.job) && periodic_is_busy(&owner.job));
    assert_false(periodic_end(&owner.job));
    periodic_soon(&owner.job, 0);
    assert_closes(&owner);
    assert_int_equal(owner.ticks, 0);
}

#define LONG_TICK_MS 10u

static void long_tick(struct periodic *job)
{
    if (container_of(job, struct owner, job)->ticks++ == 0) {
        periodic_after(job, 0);
        uv_sleep(LONG_TICK_MS);
    }
}

static void test_periodic__leaves_the_loop_to_others_after_a_long_tick(void **state)
{
    struct owner owner = {.ticks = 0};
    uint64_t began_ms;

    (void)state;
    assert_int_equal(uv_loop_init(&owner.loop), 0);
    periodic_init(&owner.job, &owner.loop, long_tick, release);
    periodic_after(&owner.job, 0);
    began_ms = uv_now(&owner.loop);
    run(&owner);
    assert_int_equal(owner.ticks, 2);
    assert_true(uv_now(&owner.loop) - began_ms >= 5 * LONG_TICK_MS / 2);
    periodic_close(&owner.job, closed_cb, &owner);
    assert_closes(&owner);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_periodic__ticks_as_planned),
        cmocka_unit_test(test_periodic__leaves_the_loop_to_others_after_a_long_tick),
        cmocka_unit_test(test_periodic__a_close_waits_for_all_work_and_ends_the_ticks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
