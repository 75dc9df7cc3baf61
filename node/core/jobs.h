#ifndef NODE_CORE_JOBS_H
#define NODE_CORE_JOBS_H

#include "base/error.h"

#include <stdint.h>

/* The names of the background jobs, and the last success and error of each in this process.
 * node/core/control/periodic.h records them. All functions are thread-safe, and all times are
 * milliseconds of clock_monotonic_ms(). */

enum job_id {
#define JOB(id, ...) JOB_##id,
#include "node/core/jobs.def"
#undef JOB
    JOBS_N
};

struct job_kind {
    const char *name;
    /* Only the leader does this work, so the job cannot be failing on another node. */
    bool leader_only;
    /* Clients wait for this work, so it does not pause after a proposal, and it continues while
     * the node prepares to stop. */
    bool is_awaited;
    /* The node needs it to report its state, also in a cluster that it does not serve. */
    bool runs_below_floor;
    /* The job repeats a failed step within this time. If the failure does not recur, the step is
     * no longer needed. */
    uint64_t retry_ms;
    uint64_t work_ms;   /* The job is stuck if none of its work in flight ends for so long. */
    const char *effect; /* A clause that tells users what happens while the job fails. */
};

extern const struct job_kind job_kinds[JOBS_N];

enum job_state {
    JOB_OK,
    JOB_STANDBY, /* The work is the leader's, and this node does not lead. */
    JOB_FAILING, /* It has failed at least twice, and the step has not succeeded since. */
    JOB_STUCK,
};

struct job_health {
    enum job_state state;
    uint64_t since_ms;             /* When it began to fail or to wait; 0 in the other states. */
    uint64_t success_ms, error_ms; /* The last ones, or 0 if there was none. */
    uint64_t n_errors;             /* Since the process started. */
    struct reason error;           /* The last one, which stays after a success. */
};

/* Records the outcome of a step. step is a literal that completes "could not ...", and why is NULL
 * for a success. Only the same step's success ends a failure, because most jobs have several steps.
 * Logs the first failure, and then one in ten minutes. */
void job_record(enum job_id job, const char *step, const char *why, uint64_t now_ms);
/* The job had nothing to do. That is a success, unless it may be waiting to repeat a step. */
void job_record_idle(enum job_id job, uint64_t now_ms);
/* Another node is in charge of the job now, which ends the failure on this one. */
void job_record_standby(enum job_id job);
/* The job has been waiting for its work in flight since since_ms, or has none if that is 0. */
void job_record_wait(enum job_id job, uint64_t since_ms);
void job_health(enum job_id job, bool is_leader, uint64_t now_ms, struct job_health *out);

#endif
