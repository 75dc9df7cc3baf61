#include "node/core/control/clock_job.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>

constexpr unsigned TICK_MS = 500;

struct clock_job {
    struct worker *worker;
    struct periodic job;
    struct periodic_proposal propose;
    uint64_t log_ms; /* The time of the newest entry when the node started. */
};

static void tick(struct periodic *job)
{
    struct clock_job *clock = container_of(job, struct clock_job, job);
    struct worker *worker = clock->worker;
    struct consensus_status status;
    struct catalog_txn txn;
    uint64_t settled_ms;
    bool is_due;

    control_status(worker->control, &status);
    catalog_read(worker->catalog, &txn);
    log_time_tell(worker->log_time, catalog_last_stamp(&txn), status.clock_offset_ms);
    is_due = periodic_leads(job) && stamps_need_check(&txn, agreed_time_ms(worker));
    /* The newest entry may itself come from clocks that have jumped ahead. */
    settled_ms = stamp_settled_time(&txn, agreed_time_ms(worker));
    catalog_read_end(&txn);
    deletion_time_tell(worker, clock->log_ms > 0 && clock->log_ms < settled_ms ? clock->log_ms
                                                                               : settled_ms);
    if (is_due && !periodic_is_busy(job)) {
        command_clock_check(periodic_command(&clock->propose), &clock->propose.id);
        periodic_propose(job, &clock->propose, "record the corrected time", NULL);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct clock_job, job));
}

struct clock_job *clock_job_open(struct worker *worker)
{
    struct clock_job *clock = memory_zero(sizeof *clock);
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    clock->log_ms = stamp_time(&txn, catalog_last_stamp(&txn));
    catalog_read_end(&txn);
    clock->worker = worker;
    periodic_open(&clock->job, JOB_CLOCK, worker, tick, release);
    periodic_every(&clock->job, TICK_MS);
    return clock;
}

void clock_job_close(struct clock_job *clock, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&clock->job, closed_cb, data);
}
