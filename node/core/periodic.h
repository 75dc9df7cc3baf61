#ifndef NODE_CORE_PERIODIC_H
#define NODE_CORE_PERIODIC_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

/* A background job of one loop: a timer, a count of the work in flight, and a close that waits for
 * that work. It is embedded in its owner, and used only on the loop's thread.
 *
 *   RUNNING --periodic_close()--> DRAINING --no work in flight--> CLOSING --> release()
 *                                                                           and closed_cb()
 *
 * tick() runs only while it is RUNNING, whether or not work is in flight. The last step is taken by
 * the loop, so the owner outlives every callback that calls one of these functions.
 *
 * Jobs share their loop with clients. After a tick of 2 ms or more, the next one therefore waits
 * for twice as long, up to 100 ms, even if it was planned sooner. */

enum periodic_state { PERIODIC_RUNNING, PERIODIC_DRAINING, PERIODIC_CLOSING };

struct periodic {
    uv_timer_t timer; /* The owner may use it for other waits while no tick is planned. */
    /* Private. */
    enum periodic_state state;
    const char *name;
    unsigned n_work;
    uint64_t paused_until_ms; /* By the loop's clock. */
    void (*tick)(struct periodic *job);
    void (*release)(struct periodic *job);
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* No tick is planned yet. release (may be NULL) may free the owner. In reports of long turns
 * (base/turn.h), the job has the name of the source file that calls this. */
#define periodic_init(job, loop, tick, release) periodic_init_in(__FILE__, job, loop, tick, release)
void periodic_init_in(const char *file, struct periodic *job, uv_loop_t *loop,
                      void (*tick)(struct periodic *job), void (*release)(struct periodic *job));

/* --- planning ticks; once it is closing, these do nothing --- */

/* A tick every ms. */
void periodic_every(struct periodic *job, uint64_t ms);
/* One tick after ms, instead of those that were planned. */
void periodic_after(struct periodic *job, uint64_t ms);
/* The same, unless one comes sooner anyway. */
void periodic_soon(struct periodic *job, uint64_t ms);
/* No tick until one is planned again. */
void periodic_pause(struct periodic *job);

/* --- work in flight: a proposal, a task of the pool, a request --- */

void periodic_begin(struct periodic *job);
/* False: the job is closing, and must begin nothing new. */
bool periodic_end(struct periodic *job);
bool periodic_is_busy(const struct periodic *job);

/* --- the end --- */

/* Call it once. The owner cancels what it can of its work, before or after. */
void periodic_close(struct periodic *job, void (*closed_cb)(void *data), void *data);
bool periodic_is_closing(const struct periodic *job);

#endif
