#include "node/core/periodic.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/turn_cause.h"

#include <string.h>

#define NS_PER_MS 1000000u
/* The limits of the pause after a long tick. A shorter one is left out. */
#define PAUSE_MIN_MS 4u
#define PAUSE_MAX_MS 100u

void periodic_init_in(const char *file, struct periodic *job, uv_loop_t *loop,
                      void (*tick)(struct periodic *job), void (*release)(struct periodic *job))
{
    const char *folder = strstr(file, "node/");

    *job = (struct periodic){.state = PERIODIC_RUNNING, .tick = tick, .release = release};
    job->name = folder != NULL ? folder + strlen("node/") : file;
    CHECK(uv_timer_init(loop, &job->timer) == 0);
}

/* --- ticks ------------------------------------------------------------------------------------ */

static void timer_cb(uv_timer_t *timer)
{
    struct periodic *job = container_of(timer, struct periodic, timer);
    uint64_t now_ms = uv_now(timer->loop), began_ns, pause_ms;

    PRE(job->state == PERIODIC_RUNNING);
    if (now_ms < job->paused_until_ms) {
        CHECK(uv_timer_start(timer, timer_cb, job->paused_until_ms - now_ms,
                             uv_timer_get_repeat(timer)) == 0);
        return;
    }
    began_ns = clock_monotonic_ns();
    (void)turn_set_cause(TURN_CAUSE("job", job->name));
    job->tick(job);
    (void)turn_set_cause(TURN_OTHER);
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

void periodic_begin(struct periodic *job)
{
    job->n_work++;
}

bool periodic_end(struct periodic *job)
{
    PRE(job->n_work > 0);
    job->n_work--;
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
