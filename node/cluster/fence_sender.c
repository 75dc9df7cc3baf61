#include "node/cluster/fence_sender.h"

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/member_calls.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A round: read the targets --> send in the pool --> propose fence.end for each that is done. A
 * proposal that fails is repeated by a later round, since a fenced member answers again. A round
 * sends one notice, so the targets of different take-overs take turns. */

#define ROUND_MS 500

struct fence_sender {
    struct worker *worker;
    struct periodic job;
    struct periodic_proposal propose;
    uint64_t done[MEMBERS_MAX];
    size_t n_done;
    size_t next_target; /* Where the next round begins. */
    uv_work_t work;     /* While it runs, the pool owns the fields below. */
    struct buffer notice;
    struct member_call calls[MEMBERS_MAX];
    size_t n_calls;
};

static void propose_next(struct fence_sender *sender);

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct fence_sender *sender = container_of(propose, struct fence_sender, propose);

    (void)result;
    if (!periodic_is_closing(&sender->job) && error == OK) {
        propose_next(sender);
    }
}

static void propose_next(struct fence_sender *sender)
{
    char actor[80];

    if (sender->n_done == 0 || self_is_stopping(sender->worker->self)) {
        return;
    }
    snprintf(actor, sizeof actor, "node/%016" PRIx64, sender->worker->self->id);
    command_fence_end(periodic_command(&sender->propose), &sender->propose.id,
                      bytes_of_string(actor), sender->done[--sender->n_done], false);
    periodic_propose(&sender->job, &sender->propose, "record that a node has left", proposed_cb);
}

static void send_work(uv_work_t *work)
{
    struct fence_sender *sender = container_of(work, struct fence_sender, work);

    fence_notice_send(buffer_view(&sender->notice), sender->calls, sender->n_calls);
}

static void sent_cb(uv_work_t *work, int result)
{
    struct fence_sender *sender = container_of(work, struct fence_sender, work);

    CHECK(result == 0);
    for (size_t i = 0; i < sender->n_calls; i++) {
        const struct member_call *call = &sender->calls[i];

        if (call->answer != NULL) {
            LOG_INFO("%s has left the old cluster", call->name);
            sender->done[sender->n_done++] = call->id;
        } else {
            LOG_DEBUG("%s is not fenced yet: %s", call->name, call->why.text);
        }
    }
    member_calls_release(sender->calls, sender->n_calls);
    if (periodic_end(&sender->job)) {
        propose_next(sender);
    }
}

/* A member of this cluster that runs at the target's address proves that the old one does not. */
static bool has_come_over(struct catalog_txn *txn, const struct consensus_status *log,
                          const struct fence_target *target)
{
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        if ((member.id == target->id || bytes_equal(member.data_address, target->data_address)) &&
            consensus_is_connected(log, member.id)) {
            return true;
        }
    }
    return false;
}

bool fence_read_unfenced(struct worker *worker, struct catalog_txn *txn, struct fence_record *out)
{
    struct consensus_status log;
    size_t n = 0;

    if (!catalog_fence(txn, out)) {
        return false;
    }
    control_status(worker->control, &log);
    for (size_t i = 0; i < out->n_targets; i++) {
        if (!has_come_over(txn, &log, &out->targets[i])) {
            out->targets[n++] = out->targets[i];
        }
    }
    out->n_targets = n;
    return true;
}

static void take_targets(struct fence_sender *sender, struct catalog_txn *txn,
                         const struct fence_record *fence)
{
    size_t i = sender->next_target < fence->n_targets ? sender->next_target : 0;
    struct bytes notice = fence->targets[i].notice;
    struct consensus_status log;

    control_status(sender->worker->control, &log);
    buffer_clear(&sender->notice);
    buffer_append(&sender->notice, notice);
    for (; i < fence->n_targets && bytes_equal(fence->targets[i].notice, notice); i++) {
        const struct fence_target *target = &fence->targets[i];
        struct member_call *call = &sender->calls[sender->n_calls];

        CHECK(sender->n_calls + sender->n_done < MEMBERS_MAX);
        if (has_come_over(txn, &log, target)) {
            sender->done[sender->n_done++] = target->id;
            continue;
        }
        call->id = target->id;
        snprintf(call->name, sizeof call->name, BYTES_FMT, BYTES_ARG(target->name));
        snprintf(call->address, sizeof call->address, BYTES_FMT, BYTES_ARG(target->data_address));
        sender->n_calls++;
    }
    sender->next_target = i;
}

static void tick(struct periodic *job)
{
    struct fence_sender *sender = container_of(job, struct fence_sender, job);
    struct fence_record fence;
    struct catalog_txn txn;

    if (periodic_is_busy(job)) {
        return;
    }
    sender->n_calls = sender->n_done = 0;
    catalog_read(sender->worker->catalog, &txn);
    if (catalog_fence(&txn, &fence) && fence.n_targets > 0) {
        take_targets(sender, &txn, &fence);
    }
    catalog_read_end(&txn);
    if (sender->n_calls == 0) {
        propose_next(sender);
        return;
    }
    periodic_begin(job);
    CHECK(uv_queue_work(&sender->worker->loop, &sender->work, send_work, sent_cb) == 0);
}

static void release(struct periodic *job)
{
    struct fence_sender *sender = container_of(job, struct fence_sender, job);

    buffer_release(&sender->notice);
    free(sender);
}

struct fence_sender *fence_sender_open(struct worker *first)
{
    struct fence_sender *sender = memory_zero(sizeof *sender);

    sender->worker = first;
    sender->propose.may_be_refused = true; /* Another node may have been first. */
    buffer_init(&sender->notice, FENCE_NOTICE_MAX);
    periodic_open(&sender->job, JOB_FENCING, first, tick, release);
    periodic_every(&sender->job, ROUND_MS);
    return sender;
}

void fence_sender_close(struct fence_sender *sender, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&sender->job, closed_cb, data);
}
