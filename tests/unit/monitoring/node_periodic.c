/* The timer, the closing sequence, the proposals and the health of background jobs. */

#include "base/assert.h"
#include "base/clock.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "tests/lib/test.h"

#include <uv.h>

constexpr unsigned HOUR_MS = 3600000;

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

static void test_periodic__ticks_as_planned(void **)
{
    struct owner owner;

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

static void test_periodic__a_close_waits_for_all_work_and_ends_the_ticks(void **)
{
    struct owner owner;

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

constexpr unsigned LONG_TICK_MS = 10;

static void long_tick(struct periodic *job)
{
    if (container_of(job, struct owner, job)->ticks++ == 0) {
        periodic_after(job, 0);
        uv_sleep(LONG_TICK_MS);
    }
}

static void test_periodic__leaves_the_loop_to_others_after_a_long_tick(void **)
{
    struct owner owner = {.ticks = 0};
    uint64_t began_ms;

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

/* --- proposals and health. Records last as long as the process, so each test has its own job. - */

static struct consensus_status log_status;
static struct self self;
static struct worker worker = {.self = &self};

void control_status(struct control *, struct consensus_status *out)
{
    *out = log_status;
}

void control_propose(struct worker *from, struct control_propose *request, control_propose_cb cb)
{
    request->worker = from;
    request->begun_ms = uv_now(&from->loop);
    request->cb = cb;
}

static void lead(void)
{
    log_status = (struct consensus_status){.role = ROLE_LEADER, .has_quorum = true};
    log_status.progress.term = 2;
    self.is_stopping = false;
}

static void job_open(struct owner *owner, enum job_id id)
{
    *owner = (struct owner){.ticks = 0};
    lead();
    assert_int_equal(uv_loop_init(&worker.loop), 0);
    periodic_open(&owner->job, id, &worker, tick, release);
}

static void job_tick(struct owner *owner)
{
    periodic_after(&owner->job, 0);
    assert_int_equal(uv_run(&worker.loop, UV_RUN_DEFAULT), 0);
}

static void job_close(struct owner *owner)
{
    periodic_close(&owner->job, closed_cb, owner);
    assert_int_equal(uv_run(&worker.loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&worker.loop), 0);
}

static struct job_health health_after(enum job_id id, uint64_t ms)
{
    struct job_health health;

    job_health(id, log_status.role == ROLE_LEADER, clock_monotonic_ms() + ms, &health);
    return health;
}

static void test_periodic__only_a_real_failure_of_a_proposal_counts(void **)
{
    static const struct {
        enum error error, refusal;
        bool may_be_refused, loses_term, loses_quorum, stops, counts;
    } cases[] = {
        {OK, OK, .counts = false},
        {OK, ERROR_INVALID, .counts = true},
        {OK, ERROR_INVALID, .may_be_refused = true},
        {OK, ERROR_UNSUPPORTED, .counts = false},
        {ERROR_TOO_LARGE, .may_be_refused = true, .counts = true},
        {ERROR_UNAVAILABLE, .counts = true},
        {ERROR_UNAVAILABLE, .loses_term = true},
        {ERROR_UNAVAILABLE, .loses_quorum = true},
        {ERROR_UNAVAILABLE, .stops = true},
        {ERROR_CANCELED, .counts = false},
    };
    struct owner owner;
    uint64_t n = 0, began_ms;

    job_open(&owner, JOB_RETENTION);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct periodic_proposal proposal = {.may_be_refused = cases[i].may_be_refused};
        const struct command_result result = {.error = cases[i].refusal};

        lead();
        (void)periodic_command(&proposal);
        periodic_propose(&owner.job, &proposal, "remove tags", NULL);
        assert_true(proposal.is_pending && periodic_is_busy(&owner.job));
        log_status.progress.term += cases[i].loses_term;
        log_status.has_quorum = !cases[i].loses_quorum;
        self.is_stopping = cases[i].stops;
        proposal.request.cb(&proposal.request, cases[i].error,
                            cases[i].error == OK ? &result : NULL);
        assert_false(proposal.is_pending || periodic_is_busy(&owner.job));
        n += cases[i].counts;
        assert_int_equal(health_after(JOB_RETENTION, 0).n_errors, n);
    }
    began_ms = uv_now(&worker.loop);
    job_tick(&owner);
    assert_true(uv_now(&worker.loop) - began_ms >= BATCH_PAUSE_MIN_MS);
    job_close(&owner);
}

static void test_periodic__a_job_fails_until_the_same_step_succeeds(void **)
{
    struct owner owner;

    job_open(&owner, JOB_COLLECTION);
    periodic_record(&owner.job, "expire", "no room");
    assert_int_equal(health_after(JOB_COLLECTION, 0).state, JOB_OK);
    periodic_record(&owner.job, "collect", NULL);
    periodic_record(&owner.job, "expire", "no room");
    periodic_record(&owner.job, "collect", NULL);
    job_tick(&owner); /* It waits for its next attempt. */
    assert_int_equal(health_after(JOB_COLLECTION, 0).state, JOB_FAILING);
    assert_int_equal(health_after(JOB_COLLECTION, 0).success_ms, 0);
    /* It is no longer failing if the step is not needed again, or if another node has the work. */
    assert_int_equal(health_after(JOB_COLLECTION, job_kinds[JOB_COLLECTION].retry_ms + 1).state,
                     JOB_OK);
    log_status.role = ROLE_FOLLOWER;
    assert_int_equal(health_after(JOB_COLLECTION, 0).state, JOB_STANDBY);
    lead();
    periodic_record(&owner.job, "expire", NULL);
    assert_int_equal(health_after(JOB_COLLECTION, 0).state, JOB_OK);
    assert_string_equal(health_after(JOB_COLLECTION, 0).error.text, "could not expire: no room");
    /* A failure from an earlier time as the leader does not return. */
    periodic_record(&owner.job, "expire", "no room");
    periodic_record(&owner.job, "expire", "no room");
    log_status.role = ROLE_FOLLOWER;
    job_tick(&owner);
    lead();
    assert_int_equal(health_after(JOB_COLLECTION, 0).state, JOB_OK);
    job_close(&owner);
}

static void test_periodic__an_idle_job_succeeds_and_endless_work_is_stuck(void **)
{
    uint64_t late_ms = job_kinds[JOB_HISTORY].work_ms + 1;
    struct owner owner;

    job_open(&owner, JOB_HISTORY);
    log_status.role = ROLE_FOLLOWER;
    job_tick(&owner);
    lead();
    periodic_begin(&owner.job);
    job_tick(&owner);
    assert_int_equal(health_after(JOB_HISTORY, 0).success_ms, 0);
    assert_int_equal(health_after(JOB_HISTORY, 0).state, JOB_OK);
    assert_int_equal(health_after(JOB_HISTORY, late_ms).state, JOB_STUCK);
    assert_true(periodic_end(&owner.job));
    job_tick(&owner);
    assert_int_not_equal(health_after(JOB_HISTORY, 0).success_ms, 0);
    assert_int_equal(health_after(JOB_HISTORY, late_ms).state, JOB_OK);
    job_close(&owner);
}

static void test_periodic__leading_needs_a_quorum_and_ends_with_a_stop(void **)
{
    struct owner owner;

    job_open(&owner, JOB_EXCEPTIONS);
    assert_true(periodic_leads(&owner.job));
    self.is_stopping = true;
    assert_false(periodic_leads(&owner.job));
    periodic_identify(&owner.job, JOB_PROMOTIONS, &worker); /* Clients wait for this one. */
    assert_true(periodic_leads(&owner.job));
    log_status.has_quorum = false;
    assert_false(periodic_leads(&owner.job));
    job_close(&owner);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_periodic__ticks_as_planned),
        cmocka_unit_test(test_periodic__leaves_the_loop_to_others_after_a_long_tick),
        cmocka_unit_test(test_periodic__a_close_waits_for_all_work_and_ends_the_ticks),
        cmocka_unit_test(test_periodic__only_a_real_failure_of_a_proposal_counts),
        cmocka_unit_test(test_periodic__a_job_fails_until_the_same_step_succeeds),
        cmocka_unit_test(test_periodic__an_idle_job_succeeds_and_endless_work_is_stuck),
        cmocka_unit_test(test_periodic__leading_needs_a_quorum_and_ends_with_a_stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
