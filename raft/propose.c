/* See propose.h. There are no timers here: the turn acts, and the tick checks deadlines. A proposal
 * is in exactly one list, or in a slot of one batch. */

#include "raft/propose.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/random.h"
#include "raft/announce.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/envelope.h"
#include "raft/links/frame.h"
#include "raft/log_clock.h"
#include "raft/peer_message.h"

#include <stdlib.h>

/* Send a forwarded proposal again if there is no answer after this time; a repeated command id
 * gives the first result. */
constexpr unsigned ANSWER_MS = 2000;
/* A leader without space for its log tries to hand over before it refuses commands. */
constexpr unsigned FULL_PATIENCE_MS = 3000;

/* A leader's entry fits the log and a frame of every member, and a frame never carries an entry at
 * which the receiver's log would stop the process. */
static_assert(ENVELOPE_SIZE_MAX + ENVELOPE_SIZE_AIM <= FRAME_ENTRY_MAX / 2, "an entry fits");
static_assert(FRAME_ENTRY_MAX <= STORAGE_ENTRY_MAX, "the log takes it"); /* NOLINT: equal today */
static_assert(FRAME_ENTRY_MAX + 4096 <= FRAME_SIZE_MAX, "a frame carries one entry");

/* An entry on its way through libraft. */
struct batch {
    struct raft_apply request;
    struct list link;
    struct consensus *consensus;
    struct proposal *proposals[ENVELOPE_COMMANDS_MAX]; /* NULL: gave up waiting. */
    size_t n, weight;
};

/* A proposal that a peer forwarded. */
struct relayed {
    struct proposal proposal;
    struct consensus *consensus;
    uint64_t from, number;
    size_t size;
};

static void relayed_cb(struct proposal *proposal, enum error status, uint64_t index,
                       struct bytes result);

static bool is_relayed(const struct proposal *proposal)
{
    return proposal->cb == relayed_cb;
}

void proposals_init(struct proposals *proposals)
{
    /* Answers to numbers from before a restart may still arrive, so never reuse one. */
    *proposals = (struct proposals){.next_number = random_u64() >> 1};
    list_init(&proposals->queue);
    list_init(&proposals->forwarded);
    list_init(&proposals->done);
    list_init(&proposals->batches);
}

/* --- done ------------------------------------------------------------------------------------ */

/* From here on, command contains the result, and number the index. */
static void finish(struct consensus *consensus, struct proposal *proposal, enum error error,
                   uint64_t index, struct bytes result)
{
    struct proposals *proposals = &consensus->proposals;
    struct buffer kept;

    if (proposal->is_counted) {
        CHECK(proposals->n_own > 0 && proposals->own_bytes >= proposal->size);
        proposals->n_own--;
        proposals->own_bytes -= proposal->size;
        proposal->is_counted = false;
    }
    buffer_init(&kept, RESULT_SIZE_MAX);
    buffer_append(&kept, result);
    buffer_release(&proposal->command);
    proposal->command = kept;
    proposal->number = index;
    proposal->attempts = (unsigned)error;
    proposal->state = PROPOSAL_DONE;
    list_remove(&proposal->link);
    list_append(&proposals->done, &proposal->link);
    core_schedule(consensus);
}

static void give_up(struct consensus *consensus, struct proposal *proposal, enum error error)
{
    finish(consensus, proposal, error, 0, BYTES_NONE);
}

/* --- attempts -------------------------------------------------------------------------------- */

static void attempt(const struct consensus *consensus, struct proposal *proposal)
{
    if (proposal->attempts++ == 0) {
        proposal->began_at = consensus->n_commands;
    }
}

/* Give up once so many commands have followed the first attempt that the machine may soon forget
 * this command's id: another attempt could apply it a second time, over newer results that clients
 * have seen. Half of the limit remains for commands that the leader has applied, but this member
 * has not. */
static void drop_forgettable(struct consensus *consensus)
{
    LIST_FOR_EACH (link, &consensus->proposals.queue) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (proposal->attempts > 0 &&
            consensus->n_commands - proposal->began_at >= COMMANDS_REMEMBERED / 2) {
            give_up(consensus, proposal, ERROR_UNAVAILABLE);
        }
    }
}

static void call_back_done(struct consensus *consensus)
{
    bool has_answered = false;
    struct list done;

    list_move(&consensus->proposals.done, &done);
    while (!list_is_empty(&done)) {
        struct proposal *proposal = container_of(done.next, struct proposal, link);
        struct buffer result = proposal->command;

        list_remove(&proposal->link);
        memset(&proposal->command, 0, sizeof proposal->command);
        has_answered |= is_relayed(proposal);
        FAILPOINT("propose.before_result");
        /* The callback may free the proposal. */
        proposal->cb(proposal, (enum error)proposal->attempts, proposal->number,
                     buffer_view(&result));
        FAILPOINT("propose.after_result");
        buffer_release(&result);
    }
    if (has_answered) {
        core_flush(consensus);
        FAILPOINT("propose.after_relayed_answer");
    }
}

/* --- at the leader: into the log ------------------------------------------------------------- */

static void batch_free(struct batch *batch)
{
    struct proposals *proposals = &batch->consensus->proposals;

    list_remove(&batch->link);
    proposals->n_batches--;
    proposals->batch_weight -= batch->weight;
    free(batch);
}

/* Put the remaining proposals of a batch back into the queue, in order. */
static void requeue(struct consensus *consensus, struct batch *batch)
{
    struct list *queue = &consensus->proposals.queue;

    for (size_t i = batch->n; i > 0; i--) {
        struct proposal *proposal = batch->proposals[i - 1];

        if (proposal != NULL) {
            proposal->state = PROPOSAL_QUEUED;
            list_append(queue->next, &proposal->link);
        }
    }
}

/* libraft calls this right after the machine has applied the entry. */
static void batch_cb(struct raft_apply *request, int status, void *)
{
    struct batch *batch = container_of(request, struct batch, request);
    struct consensus *consensus = batch->consensus;

    if (status != 0) {
        /* Leadership was lost with the outcome unknown. */
        requeue(consensus, batch);
    } else {
        uint64_t index = raft_last_applied(&consensus->raft) + 1;

        CHECK(consensus->n_results == batch->n);
        for (size_t i = 0; i < batch->n; i++) {
            if (batch->proposals[i] != NULL) {
                if (batch->proposals[i]->is_announced) {
                    consensus->proposals.unannounced = index;
                }
                finish(consensus, batch->proposals[i], OK, index,
                       buffer_view(&consensus->results[i]));
            }
        }
    }
    batch_free(batch);
    core_schedule(consensus);
}

/* As many queued commands as fit one entry, at least one. */
static struct batch *batch_fill(struct consensus *consensus, struct envelope *envelope)
{
    struct proposals *proposals = &consensus->proposals;
    struct batch *batch = memory_zero(sizeof *batch);

    batch->consensus = consensus;
    envelope->time_ms = log_clock_ms(consensus);
    while (!list_is_empty(&proposals->queue) && batch->n < ENVELOPE_COMMANDS_MAX) {
        struct proposal *proposal = container_of(proposals->queue.next, struct proposal, link);

        if (batch->n > 0 && batch->weight + proposal->weight > ENVELOPE_SIZE_AIM) {
            break;
        }
        list_remove(&proposal->link);
        proposal->state = PROPOSAL_APPENDED;
        attempt(consensus, proposal);
        envelope->commands[batch->n] = buffer_view(&proposal->command);
        batch->weight += proposal->weight;
        batch->proposals[batch->n++] = proposal;
    }
    envelope->n = batch->n;
    list_append(&proposals->batches, &batch->link);
    proposals->n_batches++;
    proposals->batch_weight += batch->weight;
    return batch;
}

/* One entry. False if libraft does not take it now. raft_apply() owns the bytes if and only if it
 * returns 0; only this function calls it. */
static bool append_one(struct consensus *consensus)
{
    struct envelope envelope;
    struct batch *batch = batch_fill(consensus, &envelope);
    struct raft_buffer buf;
    struct buffer bytes;

    buffer_init(&bytes, ENVELOPE_SIZE_MAX + ENVELOPE_SIZE_AIM);
    envelope_encode(&bytes, &envelope);
    buf.len = bytes.size;
    buf.base = raft_malloc(buf.len);
    if (buf.base == NULL) {
        fail_stop("out of memory for a log entry of %zu bytes", buf.len);
    }
    memcpy(buf.base, bytes.data, bytes.size);
    buffer_release(&bytes);
    FAILPOINT("propose.before_append");
    if (raft_apply(&consensus->raft, &batch->request, &buf, 1, batch_cb) != 0) {
        raft_free(buf.base);
        requeue(consensus, batch);
        batch_free(batch);
        return false;
    }
    FAILPOINT("propose.after_append");
    return true;
}

/* Do the queued commands fill an entry? */
static bool is_full(const struct proposals *proposals)
{
    size_t n = 0, weight = 0;

    LIST_FOR_EACH (link, &proposals->queue) {
        weight += container_of(link, struct proposal, link)->weight;
        if (++n == ENVELOPE_COMMANDS_MAX || weight >= ENVELOPE_SIZE_AIM) {
            return true;
        }
    }
    return false;
}

static void append_queued(struct consensus *consensus)
{
    struct proposals *proposals = &consensus->proposals;

    while (!list_is_empty(&proposals->queue) && !proposals->is_blocked &&
           (proposals->n_batches < PROPOSALS_ENTRIES_FEW || is_full(proposals)) &&
           proposals->n_batches < PROPOSALS_ENTRIES_MAX &&
           proposals->batch_weight < PROPOSALS_WEIGHT_MAX) {
        proposals->is_blocked = !append_one(consensus);
    }
}

static void cancel_queued(struct consensus *consensus)
{
    LIST_FOR_EACH (link, &consensus->proposals.queue) {
        give_up(consensus, container_of(link, struct proposal, link), ERROR_CANCELED);
    }
}

/* Another member that may have space is taking over: our commands wait for that for a while;
 * forwarded ones go back to wait at their own members. */
static void refuse_full(struct consensus *consensus)
{
    bool may_move = core_voters(consensus) > 1 &&
                    core_now(consensus) - consensus->low_space_ms < FULL_PATIENCE_MS;

    LIST_FOR_EACH (link, &consensus->proposals.queue) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (!may_move || is_relayed(proposal)) {
            give_up(consensus, proposal, may_move ? ERROR_UNAVAILABLE : ERROR_FULL);
        }
    }
}

/* --- elsewhere: to the leader ---------------------------------------------------------------- */

static bool forward(struct consensus *consensus, struct proposal *proposal, uint64_t leader)
{
    struct proposals *proposals = &consensus->proposals;
    uint64_t now = core_now(consensus);
    struct peer_message message = {
        .number = proposal->number,
        .index = proposal->is_announced,
        .timeout_ms = proposal->deadline_ms > now ? proposal->deadline_ms - now : 0,
        .bytes = buffer_view(&proposal->command),
    };

    FAILPOINT("propose.before_forward");
    if (!core_gather(consensus, leader, FRAME_PROPOSE, &message)) {
        return false;
    }
    proposal->state = PROPOSAL_FORWARDED;
    proposal->sent_ms = now;
    attempt(consensus, proposal);
    list_remove(&proposal->link);
    list_append(&proposals->forwarded, &proposal->link);
    return true;
}

static void forward_queued(struct consensus *consensus)
{
    struct proposals *proposals = &consensus->proposals;
    uint64_t leader = core_leader(consensus);
    bool has_forwarded = false;

    LIST_FOR_EACH (link, &proposals->queue) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (is_relayed(proposal)) {
            /* The asking member finds the leader itself. */
            give_up(consensus, proposal, ERROR_UNAVAILABLE);
        } else if (leader != 0 && leader != consensus->id && !proposals->is_blocked) {
            proposals->is_blocked = !forward(consensus, proposal, leader);
            has_forwarded |= !proposals->is_blocked;
        }
    }
    if (has_forwarded) {
        core_flush(consensus);
        FAILPOINT("propose.after_forward");
    }
}

/* --- for a peer ------------------------------------------------------------------------------ */

/* The caller calls core_flush(). */
static void answer(struct consensus *consensus, uint64_t to, uint64_t number, enum error error,
                   uint64_t index, struct bytes result)
{
    struct peer_message message = {
        .number = number, .status = error, .index = index, .bytes = result};

    /* If it is lost, the asker asks again. */
    (void)core_gather(consensus, to, FRAME_PROPOSE_RESULT, &message);
}

static void relayed_cb(struct proposal *proposal, enum error error, uint64_t index,
                       struct bytes result)
{
    struct relayed *relayed = container_of(proposal, struct relayed, proposal);
    struct proposals *proposals = &relayed->consensus->proposals;

    FAILPOINT("propose.before_relayed_answer");
    answer(relayed->consensus, relayed->from, relayed->number, error, index, result);
    proposals->n_relayed--;
    proposals->relayed_bytes -= relayed->size;
    free(relayed);
}

/* A proposal of this process is counted until its result is known. */
static bool count_own(struct proposals *proposals, struct proposal *proposal)
{
    if (proposals->n_own == PROPOSALS_OWN_MAX ||
        proposals->own_bytes + proposal->size > PROPOSALS_OWN_BYTES_MAX) {
        return false;
    }
    proposals->n_own++;
    proposals->own_bytes += proposal->size;
    proposal->is_counted = true;
    return true;
}

static size_t weigh(const struct consensus *consensus, struct bytes command)
{
    const struct machine *machine = &consensus->machine;
    size_t weight = machine->weigh != NULL ? machine->weigh(machine->data, command) : 0;

    return weight > command.size ? weight : command.size;
}

static void enqueue(struct consensus *consensus, struct proposal *proposal, struct bytes command,
                    uint64_t timeout_ms, proposal_cb cb)
{
    struct proposals *proposals = &consensus->proposals;

    proposal->size = command.size;
    proposal->is_counted = false;
    proposal->cb = cb;
    proposal->state = PROPOSAL_QUEUED;
    proposal->number = ++proposals->next_number;
    proposal->asked_ms = core_now(consensus);
    proposal->deadline_ms = proposal->asked_ms + timeout_ms;
    proposal->sent_ms = 0;
    proposal->attempts = 0;
    list_init(&proposal->link);
    buffer_init(&proposal->command, COMMAND_SIZE_MAX);
    if (command.size > COMMAND_SIZE_MAX) {
        give_up(consensus, proposal, ERROR_TOO_LARGE);
    } else if (consensus->life > LIFE_RUNNING) {
        give_up(consensus, proposal, ERROR_CANCELED);
    } else if (cb != relayed_cb && !count_own(proposals, proposal)) {
        give_up(consensus, proposal, ERROR_BUSY);
    } else {
        buffer_append(&proposal->command, command);
        CHECK(buffer_status(&proposal->command) == OK);
        proposal->weight = weigh(consensus, command);
        list_append(&proposals->queue, &proposal->link);
    }
    core_schedule(consensus);
}

void proposals_on_forwarded(struct consensus *consensus, uint64_t from,
                            const struct peer_message *message)
{
    struct proposals *proposals = &consensus->proposals;
    struct relayed *relayed;

    if (consensus->raft.state != RAFT_LEADER || consensus->life != LIFE_RUNNING ||
        proposals->n_relayed == PROPOSALS_RELAYED_MAX ||
        proposals->relayed_bytes + message->bytes.size > PROPOSALS_RELAYED_BYTES_MAX) {
        answer(consensus, from, message->number, ERROR_UNAVAILABLE, 0, BYTES_NONE);
        core_flush(consensus);
        return;
    }
    relayed = memory_zero(sizeof *relayed);
    relayed->consensus = consensus;
    relayed->from = from;
    relayed->number = message->number;
    relayed->size = message->bytes.size;
    relayed->proposal.is_announced = message->index != 0;
    proposals->n_relayed++;
    proposals->relayed_bytes += relayed->size;
    /* A peer cannot make us keep its command for longer than an hour. */
    enqueue(consensus, &relayed->proposal, message->bytes,
            message->timeout_ms < 3600000 ? message->timeout_ms : 3600000, relayed_cb);
}

static struct proposal *find(struct list *list, uint64_t number)
{
    LIST_FOR_EACH (link, list) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (proposal->number == number) {
            return proposal;
        }
    }
    return NULL;
}

void proposals_answered(struct consensus *consensus, uint64_t from,
                        const struct peer_message *message)
{
    struct proposals *proposals = &consensus->proposals;
    struct proposal *proposal = find(&proposals->forwarded, message->number);

    (void)from;
    if (proposal == NULL) {
        /* A late answer to an abandoned attempt is still valid. */
        proposal = find(&proposals->queue, message->number);
        if (proposal == NULL || message->status != OK) {
            return;
        }
    }
    if (message->status != ERROR_UNAVAILABLE) {
        finish(consensus, proposal, message->status, message->index, message->bytes);
        return;
    }
    /* No longer the leader, or full: try again at the next tick. */
    proposal->state = PROPOSAL_QUEUED;
    list_remove(&proposal->link);
    list_append(&proposals->queue, &proposal->link);
    proposals->is_blocked = true;
}

/* --- turn, tick ------------------------------------------------------------------------------ */

/* A new entry carries the commit index anyway, which saves a busy leader the extra messages. */
static void announce_before_results(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    raft_index last = raft_last_index(raft), index = consensus->proposals.unannounced;

    consensus->proposals.unannounced = 0;
    if (index == 0 || consensus->life != LIFE_RUNNING || raft->state != RAFT_LEADER) {
        return;
    }
    if (!consensus->is_low_space && raft->transfer == NULL) {
        append_queued(consensus);
    }
    if (raft_last_index(raft) == last) {
        announce_now(consensus, index);
    }
}

void proposals_turn(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;

    announce_before_results(consensus);
    call_back_done(consensus);
    if (consensus->life != LIFE_RUNNING) {
        return;
    }
    if (raft->state != RAFT_LEADER) {
        forward_queued(consensus);
    } else if (consensus->is_low_space) {
        refuse_full(consensus);
    } else if (raft->transfer == NULL) {
        append_queued(consensus);
    }
}

static void expire_list(struct consensus *consensus, struct list *list)
{
    uint64_t now = core_now(consensus);

    LIST_FOR_EACH (link, list) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (now >= proposal->deadline_ms) {
            give_up(consensus, proposal, ERROR_UNAVAILABLE);
        }
    }
}

/* Proposals that are in the log stop waiting; their entries may still be applied. */
static void expire_batches(struct consensus *consensus, uint64_t now, enum error error)
{
    LIST_FOR_EACH (link, &consensus->proposals.batches) {
        struct batch *batch = container_of(link, struct batch, link);

        for (size_t i = 0; i < batch->n; i++) {
            if (batch->proposals[i] != NULL && now >= batch->proposals[i]->deadline_ms) {
                give_up(consensus, batch->proposals[i], error);
                batch->proposals[i] = NULL;
            }
        }
    }
}

void proposals_tick(struct consensus *consensus)
{
    struct proposals *proposals = &consensus->proposals;
    uint64_t now = core_now(consensus);

    proposals->is_blocked = false;
    expire_list(consensus, &proposals->queue);
    expire_list(consensus, &proposals->forwarded);
    expire_batches(consensus, now, ERROR_UNAVAILABLE);
    LIST_FOR_EACH (link, &proposals->forwarded) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (now - proposal->sent_ms >= ANSWER_MS) {
            proposal->state = PROPOSAL_QUEUED;
            list_remove(&proposal->link);
            list_append(&proposals->queue, &proposal->link);
        }
    }
    drop_forgettable(consensus);
    core_schedule(consensus);
}

void proposals_retry(struct consensus *consensus)
{
    struct proposals *proposals = &consensus->proposals;

    proposals->is_blocked = false;
    while (!list_is_empty(&proposals->forwarded)) {
        /* From the last to the first, each to the front, which keeps their order. */
        struct proposal *proposal =
            container_of(proposals->forwarded.previous, struct proposal, link);

        proposal->state = PROPOSAL_QUEUED;
        list_remove(&proposal->link);
        list_append(proposals->queue.next, &proposal->link);
    }
    drop_forgettable(consensus);
    core_schedule(consensus);
}

void proposals_cut_off(struct consensus *consensus)
{
    uint64_t now = core_now(consensus);

    proposals_retry(consensus);
    LIST_FOR_EACH (link, &consensus->proposals.queue) {
        struct proposal *proposal = container_of(link, struct proposal, link);

        if (now - proposal->asked_ms >= CUT_OFF_PATIENCE_MS) {
            give_up(consensus, proposal, ERROR_UNAVAILABLE);
        }
    }
}

void proposals_cancel(struct consensus *consensus)
{
    proposals_retry(consensus);
    cancel_queued(consensus);
    expire_batches(consensus, UINT64_MAX, ERROR_CANCELED);
    call_back_done(consensus);
}

void consensus_propose(struct consensus *consensus, struct proposal *proposal, struct bytes command,
                       uint64_t timeout_ms, proposal_cb cb)
{
    PRE(cb != NULL);
    proposal->is_announced = false;
    enqueue(consensus, proposal, command, timeout_ms, cb);
}

void consensus_propose_announced(struct consensus *consensus, struct proposal *proposal,
                                 struct bytes command, uint64_t timeout_ms, proposal_cb cb)
{
    consensus_propose(consensus, proposal, command, timeout_ms, cb);
    proposal->is_announced = true;
}
