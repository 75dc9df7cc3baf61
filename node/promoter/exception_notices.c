#include "node/promoter/exception_notices.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "promotion/changes/exception_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr int TICK_MS = 1000;

struct exception_notices {
    struct worker *worker;
    struct periodic job;
    struct periodic_proposal propose;
};

static void tick(struct periodic *job)
{
    struct exception_notices *notices = container_of(job, struct exception_notices, job);
    struct catalog_txn txn;
    bool is_due;

    if (!periodic_leads(job) || periodic_is_busy(job)) {
        return;
    }
    catalog_read(notices->worker->catalog, &txn);
    is_due = exception_notice_is_due(&txn, agreed_time_ms(notices->worker));
    catalog_read_end(&txn);
    if (is_due) {
        command_exception_notice(periodic_command(&notices->propose), &notices->propose.id);
        periodic_propose(job, &notices->propose, "record a notice", NULL);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct exception_notices, job));
}

struct exception_notices *exception_notices_open(struct worker *worker)
{
    struct exception_notices *notices = memory_zero(sizeof *notices);

    notices->worker = worker;
    periodic_open(&notices->job, JOB_EXCEPTIONS, worker, tick, release);
    periodic_every(&notices->job, TICK_MS);
    return notices;
}

void exception_notices_close(struct exception_notices *notices, void (*closed_cb)(void *data),
                             void *data)
{
    periodic_close(&notices->job, closed_cb, data);
}
