#include "node/cluster/fence_sender.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/fork_summary.h"
#include "node/cluster/member_calls.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/recovery/old_nodes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A round: read the targets --> send in the pool --> propose what is new about each. A proposal
 * that fails is repeated by a later round, since a fenced member answers again. A round sends one
 * notice, so the targets of different take-overs take turns. */

constexpr int ROUND_MS = 500;

/* What a round has learned about an old member. */
struct news {
    uint64_t id;
    char name[64];
    bool
        has_moved; /* It is a member of this cluster with the same id, and has nothing to report. */
    enum old_node_state state; /* This counts only without a summary. */
    struct buffer summary;
};

struct fence_sender {
    struct worker *worker;
    struct periodic job;
    struct periodic_proposal propose;
    struct news news[MEMBERS_MAX + 1];
    size_t n_news;
    /* The summary from this node's time in the old cluster, until the catalog has it. */
    struct buffer own;
    size_t next_target; /* Where the next round begins. */
    uv_work_t work;     /* While it runs, the pool owns the fields below. */
    struct buffer notice;
    struct member_call calls[MEMBERS_MAX];
    size_t n_calls;
};

/* --- proposing -------------------------------------------------------------------------------- */

static struct news *add_news(struct fence_sender *sender, uint64_t id, struct bytes name,
                             enum old_node_state state)
{
    struct news *news;

    CHECK(sender->n_news <= MEMBERS_MAX);
    news = &sender->news[sender->n_news++];
    *news = (struct news){.id = id, .state = state};
    snprintf(news->name, sizeof news->name, BYTES_FMT, BYTES_ARG(name));
    buffer_init(&news->summary, OLD_NODE_SUMMARY_MAX);
    return news;
}

static void drop_news(struct fence_sender *sender)
{
    while (sender->n_news > 0) {
        buffer_release(&sender->news[--sender->n_news].summary);
    }
}

/* Returns false if the catalog already has the news. */
static bool write_command(struct fence_sender *sender, struct catalog_txn *txn,
                          const struct news *news)
{
    struct periodic_proposal *propose = &sender->propose;
    struct old_node node, stored;
    bool is_stored = catalog_old_node(txn, news->id, &stored), is_new = true;
    json_t *summary = fork_summary_read(buffer_view(&news->summary), &node);
    char actor[80];

    if (summary == NULL || node.id != news->id) {
        node = (struct old_node){
            .id = news->id, .name = bytes_of_string(news->name), .state = news->state};
    }
    snprintf(actor, sizeof actor, "node/%016" PRIx64, sender->worker->self->id);
    if (news->has_moved || (is_stored && old_node_has_report(&stored))) {
        command_fence_end(periodic_command(propose), &propose->id, bytes_of_string(actor), news->id,
                          false);
    } else if (!is_stored || stored.is_forgotten || stored.state != node.state ||
               node.state == OLD_NODE_REPLACED) {
        command_old_node_report(periodic_command(propose), &propose->id, bytes_of_string(actor),
                                &node);
    } else {
        is_new = false;
    }
    json_decref(summary);
    return is_new;
}

static void propose_next(struct fence_sender *sender);

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *)
{
    struct fence_sender *sender = container_of(propose, struct fence_sender, propose);

    if (!periodic_is_closing(&sender->job) && error == OK) {
        propose_next(sender);
    }
}

static void propose_next(struct fence_sender *sender)
{
    bool has_command = false;

    while (!has_command && sender->n_news > 0 && !self_is_stopping(sender->worker->self)) {
        struct news *news = &sender->news[--sender->n_news];
        struct catalog_txn txn;

        catalog_read(sender->worker->catalog, &txn);
        has_command = write_command(sender, &txn, news);
        catalog_read_end(&txn);
        if (has_command) {
            LOG_INFO("%s has left the old cluster", news->name);
        }
        buffer_release(&news->summary);
    }
    if (has_command) {
        periodic_propose(&sender->job, &sender->propose, "record that a node has left",
                         proposed_cb);
    }
}

/* --- sending ---------------------------------------------------------------------------------- */

static void take_answer(struct fence_sender *sender, const struct member_call *call)
{
    struct bytes sealed = json_member_bytes(call->answer, "summary");
    bool has_tried = json_object_get(call->answer, "summary") != NULL ||
                     json_object_get(call->answer, "has_failed") != NULL;
    struct news *news = add_news(sender, call->id, bytes_of_string(call->name),
                                 has_tried ? OLD_NODE_FAILED : OLD_NODE_SILENT);
    struct catalog_txn txn;

    news->has_moved = bytes_equal_string(json_member_bytes(call->answer, "state"), "moving");
    catalog_read(sender->worker->catalog, &txn);
    if (sealed.size > 0 && fork_summary_open(&txn, sealed, &news->summary) != OK) {
        LOG_DEBUG("the report of %s is sealed with an unknown key", call->name);
    }
    catalog_read_end(&txn);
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
            take_answer(sender, call);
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

static bool has_answered(struct catalog_txn *txn, const struct fence_target *target)
{
    struct old_node node;

    return catalog_old_node(txn, target->id, &node) && !node.is_forgotten;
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
        const struct fence_target *target = &out->targets[i];

        if (!has_come_over(txn, &log, target) && !has_answered(txn, target)) {
            out->targets[n++] = *target;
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

        CHECK(sender->n_calls + sender->n_news < MEMBERS_MAX);
        if (has_come_over(txn, &log, target)) {
            add_news(sender, target->id, target->name, OLD_NODE_REPLACED)->has_moved =
                consensus_is_connected(&log, target->id);
            continue;
        }
        call->id = target->id;
        snprintf(call->name, sizeof call->name, BYTES_FMT, BYTES_ARG(target->name));
        snprintf(call->address, sizeof call->address, BYTES_FMT, BYTES_ARG(target->data_address));
        sender->n_calls++;
    }
    sender->next_target = i;
}

/* A node that was off until it joined has not answered any notice. */
static void take_own(struct fence_sender *sender, struct catalog_txn *txn)
{
    struct old_node own, stored;
    json_t *summary = fork_summary_read(buffer_view(&sender->own), &own);

    if (summary == NULL) {
        LOG_WARN(FORK_SUMMARY_FILE " is damaged, so the cluster cannot learn its changes from it");
    }
    /* After a join that failed, the node may still run in the old cluster. */
    if (summary == NULL || bytes_equal_string(own.from, sender->worker->self->cluster) ||
        (catalog_old_node(txn, own.id, &stored) && old_node_has_report(&stored))) {
        buffer_clear(&sender->own);
    } else {
        buffer_append(&add_news(sender, own.id, own.name, own.state)->summary, own.summary);
    }
    json_decref(summary);
}

static void tick(struct periodic *job)
{
    struct fence_sender *sender = container_of(job, struct fence_sender, job);
    struct fence_record fence;
    struct catalog_txn txn;

    if (periodic_is_busy(job)) {
        return;
    }
    sender->n_calls = 0;
    drop_news(sender);
    catalog_read(sender->worker->catalog, &txn);
    if (catalog_fence(&txn, &fence) && fence.n_targets > 0) {
        take_targets(sender, &txn, &fence);
    }
    if (sender->own.size > 0) {
        take_own(sender, &txn);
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

    drop_news(sender);
    buffer_release(&sender->own);
    buffer_release(&sender->notice);
    free(sender);
}

struct fence_sender *fence_sender_open(struct worker *first)
{
    struct fence_sender *sender = memory_zero(sizeof *sender);
    struct reason why;
    enum error error = durable_read(first->self->config->data_dir, FORK_SUMMARY_FILE,
                                    OLD_NODE_SUMMARY_MAX, &sender->own, &why);

    if (error != OK && error != ERROR_NOT_FOUND) {
        LOG_WARN("%s", why.text);
    }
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
