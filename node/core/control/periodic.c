#include "node/core/control/periodic.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/turn_cause.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/floor.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"

#include <string.h>

constexpr unsigned NS_PER_MS = 1000000;
/* The limits of the pause after a long tick. A shorter one is left out. */
constexpr unsigned PAUSE_MIN_MS = 4;
constexpr unsigned PAUSE_MAX_MS = 100;

void periodic_init_in(const char *file, struct periodic *job, uv_loop_t *loop,
                      void (*tick)(struct periodic *job), void (*release)(struct periodic *job))
{
    const char *folder = strstr(file, "node/");

    *job = (struct periodic){
        .state = PERIODIC_RUNNING, .id = JOBS_N, .tick = tick, .release = release};
    job->name = folder != NULL ? folder + strlen("node/") : file;
    CHECK(uv_timer_init(loop, &job->timer) == 0);
}

void periodic_identify(struct periodic *job, enum job_id id, struct worker *worker)
{
    PRE(id < JOBS_N && (worker != NULL || !job_kinds[id].leader_only));
    job->id = id;
    job->worker = worker;
}

bool periodic_leads(const struct periodic *job)
{
    struct consensus_status status;

    PRE(job->worker != NULL);
    control_status(job->worker->control, &status);
    return status.role == ROLE_LEADER && status.has_quorum &&
           (job_kinds[job->id].is_awaited || !self_is_stopping(job->worker->self));
}

static bool is_in_charge(const struct periodic *job)
{
    return !job_kinds[job->id].leader_only || periodic_leads(job);
}

/* --- ticks ------------------------------------------------------------------------------------ */

static void timer_cb(uv_timer_t *timer)
{
    struct periodic *job = container_of(timer, struct periodic, timer);
    uint64_t now_ms = uv_now(timer->loop), began_ns, pause_ms;
    bool was_busy = periodic_is_busy(job);

    PRE(job->state == PERIODIC_RUNNING);
    if (job->worker != NULL && !job_kinds[job->id].runs_below_floor &&
        floor_check(job->worker, NULL) != OK) {
        job->paused_until_ms = now_ms + PAUSE_MAX_MS;
    }
    if (now_ms < job->paused_until_ms) {
        CHECK(uv_timer_start(timer, timer_cb, job->paused_until_ms - now_ms,
                             uv_timer_get_repeat(timer)) == 0);
        return;
    }
    began_ns = clock_monotonic_ns();
    (void)turn_set_cause(TURN_CAUSE("job", job->name));
    job->tick(job);
    (void)turn_set_cause(TURN_OTHER);
    if (job->id != JOBS_N && !is_in_charge(job)) {
        job_record_standby(job->id);
    } else if (job->id != JOBS_N && !was_busy && !periodic_is_busy(job)) {
        job_record_idle(job->id, clock_monotonic_ms());
    }
    pause_ms = 2 * ((clock_monotonic_ns() - began_ns) / NS_PER_MS);
    if (pause_ms >= PAUSE_MIN_MS) {
        uv_update_time(timer->loop);
        job->paused_until_ms = uv_now(timer->loop) +
                               (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
    }
}

static void plan(struct periodic *job, uint64_t ms, uint64_t repeat_ms)
{
    if (job->state == PERIODIC_RUNNING) {
        CHECK(uv_timer_start(&job->timer, timer_cb, ms, repeat_ms) == 0);
    }
}

void periodic_every(struct periodic *job, uint64_t ms)
{
    PRE(ms > 0);
    plan(job, ms, ms);
}

void periodic_after(struct periodic *job, uint64_t ms)
{
    plan(job, ms, 0);
}

void periodic_soon(struct periodic *job, uint64_t ms)
{
    if (!uv_is_active((uv_handle_t *)&job->timer) || uv_timer_get_due_in(&job->timer) > ms) {
        plan(job, ms, 0);
    }
}

void periodic_pause(struct periodic *job)
{
    CHECK(uv_timer_stop(&job->timer) == 0);
}

/* --- work in flight, and the end -------------------------------------------------------------- */

static void timer_closed_cb(uv_handle_t *handle)
{
    struct periodic *job = container_of((uv_timer_t *)handle, struct periodic, timer);
    void (*closed_cb)(void *data) = job->closed_cb;
    void *data = job->closed_data;

    if (job->release != NULL) {
        job->release(job);
    }
    closed_cb(data);
}

static void close_if_drained(struct periodic *job)
{
    if (job->state == PERIODIC_DRAINING && job->n_work == 0) {
        job->state = PERIODIC_CLOSING;
        uv_close((uv_handle_t *)&job->timer, timer_closed_cb);
    }
}

static void record_wait(const struct periodic *job)
{
    if (job->id != JOBS_N) {
        job_record_wait(job->id, periodic_is_busy(job) ? clock_monotonic_ms() : 0);
    }
}

void periodic_begin(struct periodic *job)
{
    if (job->n_work++ == 0) {
        record_wait(job);
    }
}

bool periodic_end(struct periodic *job)
{
    PRE(job->n_work > 0);
    job->n_work--;
    record_wait(job);
    close_if_drained(job);
    return job->state == PERIODIC_RUNNING;
}

bool periodic_is_busy(const struct periodic *job)
{
    return job->n_work > 0;
}

void periodic_close(struct periodic *job, void (*closed_cb)(void *data), void *data)
{
    PRE(job->state == PERIODIC_RUNNING);
    periodic_pause(job);
    job->state = PERIODIC_DRAINING;
    job->closed_cb = closed_cb;
    job->closed_data = data;
    close_if_drained(job);
}

bool periodic_is_closing(const struct periodic *job)
{
    return job->state != PERIODIC_RUNNING;
}

/* --- outcomes and proposals ------------------------------------------------------------------- */

void periodic_record(struct periodic *job, const char *step, const char *why)
{
    PRE(job->worker != NULL);
    if (why == NULL ||
        (is_in_charge(job) && !periodic_is_closing(job) && !self_is_stopping(job->worker->self))) {
        job_record(job->id, step, why, clock_monotonic_ms());
    }
}

struct buffer *periodic_command(struct periodic_proposal *proposal)
{
    PRE(!proposal->is_pending);
    command_id_make(&proposal->id);
    buffer_init(&proposal->request.bytes, COMMAND_SIZE_MAX);
    return &proposal->request.bytes;
}

/* Returns the current term, or 0 if this node hears no majority. */
static uint64_t working_term(const struct periodic *job)
{
    struct consensus_status status;

    control_status(job->worker->control, &status);
    return status.has_quorum ? status.progress.term : 0;
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct periodic_proposal *proposal = container_of(request, struct periodic_proposal, request);
    struct periodic *job = proposal->job;

    if (error == OK && (result->error == OK || proposal->may_be_refused)) {
        periodic_record(job, proposal->step, NULL);
    } else if (error == OK && result->error != ERROR_UNSUPPORTED) {
        periodic_record(job, proposal->step,
                        result->why.text[0] != '\0' ? result->why.text : error_text(result->error));
    } else if (error != OK && error != ERROR_CANCELED && proposal->term != 0 &&
               proposal->term == working_term(job)) {
        /* The texts of ERROR_UNAVAILABLE are for clients, and would blame the quorum. */
        periodic_record(job, proposal->step,
                        error == ERROR_UNAVAILABLE ? "the Raft log did not apply it in time"
                                                   : error_text(error));
    }
    if (!job_kinds[job->id].is_awaited) {
        job->paused_until_ms = uv_now(job->timer.loop) + batch_pause_ms(request);
    }
    proposal->is_pending = false;
    (void)periodic_end(job);
    if (proposal->cb != NULL) {
        proposal->cb(proposal, error, result);
    }
}

void periodic_propose(struct periodic *job, struct periodic_proposal *proposal, const char *step,
                      periodic_proposal_cb cb)
{
    PRE(job->worker != NULL && !proposal->is_pending);
    proposal->is_pending = true;
    proposal->job = job;
    proposal->step = step;
    proposal->term = working_term(job);
    proposal->cb = cb;
    periodic_begin(job);
    control_propose(job->worker, &proposal->request, proposed_cb);
}
