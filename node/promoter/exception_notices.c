#include "node/promoter/exception_notices.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/periodic.h"
#include "node/core/worker.h"
#include "promotion/changes/exception_commands.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdlib.h>

#define TICK_MS 1000

struct exception_notices {
    struct worker *worker;
    struct periodic job;
    struct control_propose propose;
};

/* After a failure the events are still due, so the next tick tries again. */
static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    (void)error;
    (void)result;
    (void)periodic_end(request->data);
}

static void tick(struct periodic *job)
{
    struct exception_notices *notices = container_of(job, struct exception_notices, job);
    struct consensus_status status;
    struct catalog_txn txn;
    struct command_id id;
    bool is_due;

    control_status(notices->worker->control, &status);
    if (status.role != ROLE_LEADER || periodic_is_busy(job)) {
        return;
    }
    catalog_read(notices->worker->catalog, &txn);
    is_due = exception_notice_is_due(&txn, agreed_time_ms(notices->worker));
    catalog_read_end(&txn);
    if (is_due) {
        periodic_begin(job);
        command_id_make(&id);
        buffer_init(&notices->propose.bytes, COMMAND_SIZE_MAX);
        command_exception_notice(&notices->propose.bytes, &id);
        control_propose(notices->worker, &notices->propose, proposed_cb);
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
    notices->propose.data = &notices->job;
    periodic_init(&notices->job, &worker->loop, tick, release);
    periodic_every(&notices->job, TICK_MS);
    return notices;
}

void exception_notices_close(struct exception_notices *notices, void (*closed_cb)(void *data),
                             void *data)
{
    periodic_close(&notices->job, closed_cb, data);
}
