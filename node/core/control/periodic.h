#ifndef NODE_CORE_CONTROL_PERIODIC_H
#define NODE_CORE_CONTROL_PERIODIC_H

#include "node/core/control/control.h"
#include "node/core/jobs.h"
#include "store/catalog/command.h"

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
 * for twice as long, up to 100 ms, even if it was planned sooner.
 *
 * A job of node/core/jobs.def also reports its health. A tick that finds no work in flight and
 * begins none means that the job had nothing to do. Its ticks wait until the node's catalog has
 * reached the floor (node/core/control/floor.h), unless it has runs_below_floor. */

enum periodic_state { PERIODIC_RUNNING, PERIODIC_DRAINING, PERIODIC_CLOSING };

struct periodic {
    uv_timer_t timer; /* The owner may use it for other waits while no tick is planned. */
    /* Private. */
    enum periodic_state state;
    const char *name;
    enum job_id id; /* JOBS_N if it only serves as a timer for some other work. */
    struct worker *worker;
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
/* Like periodic_init(), for a job of node/core/jobs.def on the loop of the borrowed worker. */
#define periodic_open(job, id, worker, tick, release)                                              \
    (periodic_init(job, &(worker)->loop, tick, release), periodic_identify(job, id, worker))
/* The second half of periodic_open(). worker may be NULL if the job needs no cluster. */
void periodic_identify(struct periodic *job, enum job_id id, struct worker *worker);

/* Whether the job may do the leader's work now: this node leads, hears a majority, and is not
 * stopping (but see job_kind.is_awaited). Ticks also run on other nodes, so that a job can drop
 * what it knew as the leader. Any thread may call this. */
bool periodic_leads(const struct periodic *job);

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

/* Records the outcome of a step that is no proposal; see job_record(). why is NULL for a success.
 * A failure is ignored while the node stops, or if the job is the leader's and the node does not
 * lead. */
void periodic_record(struct periodic *job, const char *step, const char *why);

/* --- proposals ---
 *
 *     command_collect(periodic_command(&own->propose), &own->propose.id, ...);
 *     periodic_propose(&own->job, &own->propose, "collect unused content", collected_cb); */

struct periodic_proposal;
/* Like control_propose_cb. It is also called while the job is closing, and may free proposal. */
typedef void (*periodic_proposal_cb)(struct periodic_proposal *proposal, enum error error,
                                     const struct command_result *result);

/* Embedded in its owner, and zeroed at first. */
struct periodic_proposal {
    struct command_id id;
    /* The owner sets this if a refusal is a normal answer, and no failure of the job. */
    bool may_be_refused;
    bool is_pending;      /* True from periodic_propose() until just before the callback. */
    struct periodic *job; /* Set by periodic_propose(). */
    /* Private. */
    struct control_propose request;
    const char *step;
    uint64_t term;
    periodic_proposal_cb cb;
};

/* Makes a new proposal->id, and returns the empty buffer for the command. It allocates nothing
 * until something is written to it. */
struct buffer *periodic_command(struct periodic_proposal *proposal);
/* Proposes the command, and counts it as work in flight until just before cb, which may be NULL.
 * Records the outcome of the step, unless it failed because of an election, a lost quorum, a stop,
 * or a member that does not know the command yet. The next tick waits for batch_pause_ms(), even if
 * it is planned sooner. */
void periodic_propose(struct periodic *job, struct periodic_proposal *proposal, const char *step,
                      periodic_proposal_cb cb);

/* --- the end --- */

/* Call it once. The owner cancels what it can of its work, before or after. */
void periodic_close(struct periodic *job, void (*closed_cb)(void *data), void *data);
bool periodic_is_closing(const struct periodic *job);

#endif
