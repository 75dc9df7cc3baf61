#include "node/promoter/promoter.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/pull_check.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/promoter/attachments.h"
#include "node/promoter/exception_notices.h"
#include "node/promoter/receipter.h"
#include "node/promoter/remote_watch.h"
#include "node/promoter/verify.h"
#include "node/promoter/webhooks.h"
#include "promotion/automatic/automatic_watch.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/lifecycle/awaited.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/evidence_sync.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* The promoter: a periodic job of one worker, which owns it; the control thread only sends it a
 * message. On the leader, a turn runs after each change of the catalog, and when a gate is due to
 * pass:
 *
 *   timer --> ask the watch --> commit ready promotions --> tell approvers
 *                                                       --> take automatic changes --> timer
 *
 * Proposals are made one after the other. A later turn finds a failed one again. apply decides: a
 * mistake about the leader or the time costs a refused command. Automatic changes are new images
 * for stages that promote automatically; a later turn commits the resulting promotions like any
 * other.
 *
 * A commit needs a check of the files first. The turn waits for that only briefly; a check that
 * takes longer goes on beside the turns, which note in the promotion what it waits for.
 *
 * The watches read only changes, so that a thousand promotions waiting for approval cost nothing
 * while others push. A turn evaluates at most TURN_MAX, since the same loop serves clients. All
 * else that grows with an image or a repository runs in the pool, while the turn waits: evaluating
 * a large promotion, and the searches for webhook requests, merges and automatic changes.
 *
 * Beside the turns, new evidence for open promotions is verified, one promotion after the other.
 * Each finding is a log entry, which wakes the watch again.
 *
 * The promoter belongs to its worker's loop. Only has_changed is shared with the control thread,
 * which posts the task "changed" once, and again only after a turn has cleared the flag.
 *
 * A stop lets the proposals, checks and the verification under way end, then closes the timer, the
 * webhooks, the attachments, the receipter and the watch over remotes, and frees the promoter. */

constexpr int TURN_MAX = 16; /* Evaluations, commits and automatic changes of one turn, each. */
/* A turn begins no further evaluation after this time. Their number alone is no limit for it: one
 * with a scan result takes a millisecond or more, and longer if the catalog's pages are on disk. */
constexpr int EVALUATIONS_MS = 3;
/* Nothing announces that this node has become the leader, so the status is polled this often. */
constexpr int TICK_MS = 500;
/* Promotions whose evidence waits to be verified. If there is no room, the watch names them
 * again. */
constexpr int QUEUE_MAX = 64;
/* Minimum time between two turns: there may be thousands of entries a second, and one turn handles
 * them all. */
constexpr int TURN_GAP_MS = 20;
/* An evaluation takes a few tenths of a millisecond, so pulls hardly notice them at this pace. */
constexpr int SPACING_MS = 3;
/* Evaluations of large promotions take at most this part of the time. That also spaces their
 * commands, which a user can cause with each attachment, and which hold up apply. */
constexpr int LARGE_REST_FACTOR = 5;
/* An automatic request that keeps the control thread busy for this long is the last of its turn, so
 * that a pause follows it (node/core/control/batch_pause.h). */
constexpr uint64_t TAKE_SLOW_NS = 20000000;
/* How long a turn waits for a check, so that promotions usually commit in their order. */
constexpr int CHECK_WAIT_MS = 50;
/* A check that takes longer than this is worth a note. */
constexpr int CHECK_SLOW_MS = 1000;

/* A check of one promotion's content, and the proposal that follows from it. */
struct attempt {
    struct list link;
    struct promoter *promoter;
    char id[PROMOTION_ID_SIZE + 1];
    bool is_of_bucket;
    uint64_t began_ms;        /* Monotonic. */
    struct pull_check *check; /* NULL: it has ended. */
    struct periodic_proposal propose;
};

/* What a promotion needs that the watch has named as due. */
struct due {
    struct bytes id;
    bool is_found, awaits_bucket, is_unconfirmed;
    struct pull_check *check; /* Not started yet; NULL: it needs none. */
};

struct promoter {
    struct worker *worker;
    struct promotion_watch *watch;
    struct automatic_watch *automatic;
    struct webhooks *webhooks;
    struct attachments *attachments;
    struct receipter *receipter;
    struct exception_notices *notices;
    struct remote_watch *remotes;
    /* Sent by the control thread at the first change since the last turn started: there may be
     * thousands of entries a second, and each message costs the worker a turn of its loop. */
    struct task changed;
    struct change_listener listener;
    atomic_bool has_changed;
    bool is_told; /* The message has arrived. */
    struct periodic job;
    struct periodic_proposal propose;
    struct watch_turn turn; /* The last one, whose results are in the five lists. */
    char due[TURN_MAX][PROMOTION_ID_SIZE + 1], awaited[TURN_MAX][PROMOTION_ID_SIZE + 1];
    char unverified[TURN_MAX][PROMOTION_ID_SIZE + 1], work[TURN_MAX][PROMOTION_ID_SIZE + 1];
    char lacking[TURN_MAX][PROMOTION_ID_SIZE + 1];
    size_t next, next_awaited, next_lacking;
    struct pool_work aside; /* The step of the turn that runs in the pool. */
    struct due large_due;   /* The pool has examined it. */
    struct list attempts;
    struct attempt *current; /* The one that the turn waits for; NULL: none. */
    struct verify verify;
    char queue[QUEUE_MAX][PROMOTION_ID_SIZE + 1];
    size_t n_queued;
    bool is_verifying;
    struct pool_work finding; /* It sets wanted, for the promotion `verified`. */
    char verified[PROMOTION_ID_SIZE + 1];
    struct evidence_wanted wanted;
    struct buffer *change; /* The pool writes the command for an automatic change here. */
    bool has_command;
    uint64_t busy_ns;           /* catalog_machine_busy_ns() when that was proposed. */
    size_t n_taken;             /* Changes taken in this turn. */
    uint64_t turn_ms, large_ms; /* By steady clock: the last turn, and the next large promotion. */
    bool is_busy;               /* A proposal or the pool works, and no turn may start. */
    unsigned n_closed;
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* Closes the parts one after the other. Each calls this function again when it has closed. */
static void close_next(void *data)
{
    struct promoter *promoter = data;

    switch (promoter->n_closed++) {
    case 0:
        webhooks_close(promoter->webhooks, close_next, promoter);
        break;
    case 1:
        attachments_close(promoter->attachments, close_next, promoter);
        break;
    case 2:
        receipter_close(promoter->receipter, close_next, promoter);
        break;
    case 3:
        exception_notices_close(promoter->notices, close_next, promoter);
        break;
    case 4:
        remote_watch_close(promoter->remotes, close_next, promoter);
        break;
    default:
        pull_check_free(promoter->large_due.check);
        promotion_watch_close(promoter->watch);
        automatic_watch_close(promoter->automatic);
        promoter->closed_cb(promoter->closed_data);
        free(promoter);
    }
}

static void propose_next(struct promoter *promoter);
static void turn_later(struct promoter *promoter);

static void log_decision(enum error error, const struct command_result *result)
{
    struct promotion_result decided;

    if (error == OK && result->error == OK && promotion_result_read(result->body, &decided) == OK) {
        LOG_INFO("promotion %.*s: %s%.*s", BYTES_ARG(decided.id),
                 decided.status == OK ? "committed" : "not committed: ", BYTES_ARG(decided.code));
    }
}

static void proposed_cb(struct periodic_proposal *request, enum error error,
                        const struct command_result *result)
{
    struct promoter *promoter = container_of(request, struct promoter, propose);

    log_decision(error, result);
    if (!periodic_is_closing(&promoter->job)) {
        propose_next(promoter);
    }
}

static void taken_cb(struct periodic_proposal *request, enum error error,
                     const struct command_result *result)
{
    struct promoter *promoter = container_of(request, struct promoter, propose);
    struct promotion_result taken;

    if (error != OK || result->error != OK) {
        automatic_watch_again(promoter->automatic);
        promoter->n_taken = SIZE_MAX; /* Not again in this turn. */
    } else if (promotion_result_read(result->body, &taken) == OK && taken.id.size > 0) {
        LOG_INFO("promotion %.*s: requested automatically", BYTES_ARG(taken.id));
    }
    if (promoter->n_taken < TURN_MAX &&
        catalog_machine_busy_ns() - promoter->busy_ns > TAKE_SLOW_NS) {
        promoter->n_taken = TURN_MAX;
    }
    if (!periodic_is_closing(&promoter->job)) {
        propose_next(promoter);
    }
}

static void take_run(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, aside);

    promoter->has_command = automatic_watch_next(
        promoter->automatic, agreed_stamp_ms(promoter->worker), promoter->change);
}

static void take_done(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, aside);

    if (!periodic_end(&promoter->job)) {
        buffer_release(promoter->change);
    } else if (promoter->has_command) {
        promoter->n_taken++;
        promoter->busy_ns = catalog_machine_busy_ns();
        FAILPOINT("promoter.before_take");
        periodic_propose(&promoter->job, &promoter->propose, "request an automatic promotion",
                         taken_cb);
    } else {
        promoter->is_busy = false;
        turn_later(promoter);
    }
}

/* Returns false if there is no new change, or this turn has taken enough. */
static bool take_next(struct promoter *promoter)
{
    if (promoter->n_taken >= TURN_MAX ||
        !automatic_watch_has_work(promoter->automatic, agreed_stamp_ms(promoter->worker))) {
        return false;
    }
    promoter->change = periodic_command(&promoter->propose);
    periodic_begin(&promoter->job);
    pool_start(&promoter->worker->loop, &promoter->aside, take_run, take_done);
    return true;
}

/* After a failure, the watch names the promotion again for as long as it waits for the check. */
static void attempt_end(struct attempt *attempt)
{
    struct promoter *promoter = attempt->promoter;
    bool is_current = promoter->current == attempt;

    promoter->current = is_current ? NULL : promoter->current;
    list_remove(&attempt->link);
    free(attempt);
    if (periodic_end(&promoter->job) && is_current) {
        propose_next(promoter);
    }
}

static void attempt_proposed_cb(struct periodic_proposal *request, enum error error,
                                const struct command_result *result)
{
    log_decision(error, result);
    attempt_end(container_of(request, struct attempt, propose));
}

static void propose_commit(struct promoter *promoter, struct periodic_proposal *request,
                           periodic_proposal_cb cb)
{
    FAILPOINT("promoter.before_propose");
    periodic_propose(&promoter->job, request, "commit a promotion", cb);
}

static void checked_cb(void *data)
{
    struct attempt *attempt = data;
    struct promoter *promoter = attempt->promoter;
    struct pull_check *check = attempt->check;

    attempt->check = NULL;
    if (periodic_is_closing(&promoter->job) ||
        !pull_check_command(check, BYTES_LITERAL("caisson"), periodic_command(&attempt->propose))) {
        attempt_end(attempt);
        return;
    }
    propose_commit(promoter, &attempt->propose, attempt_proposed_cb);
}

static struct attempt *find_attempt(struct promoter *promoter, struct bytes id, bool is_of_bucket)
{
    LIST_FOR_EACH (item, &promoter->attempts) {
        struct attempt *attempt = container_of(item, struct attempt, link);

        if (attempt->is_of_bucket == is_of_bucket && bytes_equal_string(id, attempt->id)) {
            return attempt;
        }
    }
    return NULL;
}

/* The turn does not wait for a check that is likely to be slow. */
static void attempt_start(struct promoter *promoter, const struct due *due)
{
    struct attempt *attempt = memory_zero(sizeof *attempt);

    attempt->check = due->check;
    attempt->promoter = promoter;
    attempt->propose.may_be_refused = true;
    attempt->is_of_bucket = due->awaits_bucket;
    attempt->began_ms = clock_monotonic_ms();
    snprintf(attempt->id, sizeof attempt->id, BYTES_FMT, BYTES_ARG(due->id));
    list_append(&promoter->attempts, &attempt->link);
    periodic_begin(&promoter->job);
    pull_check_start(attempt->check, checked_cb, attempt);
    if (!due->awaits_bucket && !due->is_unconfirmed) {
        promoter->current = attempt;
        periodic_after(&promoter->job, CHECK_WAIT_MS);
    }
}

/* Evaluates the promotion once more, since the commands before it may have changed the result. */
static void examine(struct promoter *promoter, struct bytes id, struct due *out)
{
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;

    *out = (struct due){.id = id};
    catalog_read(promoter->worker->catalog, &txn);
    if (promotion_load(&txn, id, &promotion) == OK) {
        evaluate_stored(&txn, &promotion, agreed_time_ms(promoter->worker), &evaluation);
        out->is_found = true;
        out->awaits_bucket = evaluation.awaits_bucket;
        out->is_unconfirmed = evaluation.is_unconfirmed;
        out->check = pull_check_make(promoter->worker, &txn, &promotion, &evaluation);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
}

/* Start the promotion's check, or else write the command that is due. True: there is a command. */
static bool consider(struct promoter *promoter, const struct due *due, struct buffer *command)
{
    struct attempt *running = find_attempt(promoter, due->id, due->awaits_bucket);

    if (!due->is_found) {
        return false;
    }
    if (running != NULL) {
        pull_check_free(due->check);
        return running->check != NULL &&
               clock_monotonic_ms() - running->began_ms >= CHECK_SLOW_MS &&
               pull_check_command(running->check, BYTES_LITERAL("caisson"), command);
    }
    if (due->check != NULL) {
        attempt_start(promoter, due);
        return false;
    }
    command_promotion_commit_checked(command, &promoter->propose.id, BYTES_LITERAL("caisson"),
                                     due->id, &(struct digest){});
    return true;
}

/* True: the turn waits for a check or a proposal. */
static bool commit_next(struct promoter *promoter)
{
    bool has_command = false;

    while (!has_command && promoter->current == NULL && promoter->next < promoter->turn.n_due) {
        struct bytes id = bytes_of_string(promoter->due[promoter->next++]);
        struct due due = promoter->large_due;

        if (bytes_equal(id, due.id)) {
            promoter->large_due = (struct due){};
        } else {
            examine(promoter, id, &due);
        }
        has_command = consider(promoter, &due, periodic_command(&promoter->propose));
    }
    if (has_command) {
        propose_commit(promoter, &promoter->propose, proposed_cb);
    }
    return has_command || promoter->current != NULL;
}

static void noted_cb(struct periodic_proposal *request, enum error, const struct command_result *)
{
    struct promoter *promoter = container_of(request, struct promoter, propose);

    if (!periodic_is_closing(&promoter->job)) {
        propose_next(promoter);
    }
}

static bool await_next(struct promoter *promoter)
{
    if (promoter->next_awaited == promoter->turn.n_awaited) {
        return false;
    }
    command_promotion_await(periodic_command(&promoter->propose), &promoter->propose.id,
                            BYTES_LITERAL("caisson"),
                            bytes_of_string(promoter->awaited[promoter->next_awaited++]));
    periodic_propose(&promoter->job, &promoter->propose, "record that a promotion waits", noted_cb);
    return true;
}

static bool sync_next(struct promoter *promoter)
{
    char sync[PROMOTION_ID_SIZE + 1];

    if (promoter->next_lacking == promoter->turn.n_lacking) {
        return false;
    }
    promotion_id_make(agreed_time_ms(promoter->worker), sync);
    command_promotion_sync_evidence(
        periodic_command(&promoter->propose), &promoter->propose.id, BYTES_LITERAL("caisson"),
        bytes_of_string(promoter->lacking[promoter->next_lacking++]), bytes_of_string(sync));
    periodic_propose(&promoter->job, &promoter->propose, "promote late attachments", noted_cb);
    return true;
}

static void propose_next(struct promoter *promoter)
{
    promoter->is_busy = commit_next(promoter) || await_next(promoter) || sync_next(promoter) ||
                        take_next(promoter);
    if (!promoter->is_busy) {
        turn_later(promoter);
    }
}

/* --- evidence --------------------------------------------------------------------------------- */

static void verify_next(struct promoter *promoter);

static void verified_cb(struct verify *verify, size_t n_recorded)
{
    struct promoter *promoter = verify->data;

    (void)n_recorded;
    PRE(promoter->is_verifying);
    promoter->is_verifying = false;
    if (periodic_end(&promoter->job)) {
        verify_next(promoter);
    }
}

/* Find the wanted evidence again: it may have changed since the watch found it. */
static void find_run(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, finding);
    struct evidence_wanted *out = &promoter->wanted;
    struct promotion promotion;
    struct evaluation evaluation;
    struct catalog_txn txn;

    *out = (struct evidence_wanted){};
    catalog_read(promoter->worker->catalog, &txn);
    if (promotion_load(&txn, bytes_of_string(promoter->verified), &promotion) == OK) {
        evaluate_stored(&txn, &promotion, agreed_time_ms(promoter->worker), &evaluation);
        evidence_wanted_find(&txn, &promotion, &evaluation, agreed_time_ms(promoter->worker), out);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
}

static void find_done(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, finding);

    if (promoter->wanted.n > 0 && !periodic_is_closing(&promoter->job)) {
        verify_start(promoter->worker, &promoter->verify, &promoter->wanted, verified_cb);
    } else {
        evidence_wanted_release(&promoter->wanted);
        verified_cb(&promoter->verify, 0);
    }
}

static void verify_next(struct promoter *promoter)
{
    if (promoter->is_verifying || promoter->n_queued == 0) {
        return;
    }
    memcpy(promoter->verified, promoter->queue[0], sizeof promoter->verified);
    memmove(promoter->queue[0], promoter->queue[1],
            --promoter->n_queued * sizeof promoter->queue[0]);
    promoter->is_verifying = true;
    periodic_begin(&promoter->job);
    pool_start(&promoter->worker->loop, &promoter->finding, find_run, find_done);
}

static void enqueue(struct promoter *promoter, const char id[PROMOTION_ID_SIZE + 1])
{
    size_t i;

    for (i = 0; i < promoter->n_queued && strcmp(promoter->queue[i], id) != 0; i++) {
    }
    if (i == promoter->n_queued && i < QUEUE_MAX) {
        memcpy(promoter->queue[promoter->n_queued++], id, sizeof promoter->queue[0]);
    }
}

/* --- turns ------------------------------------------------------------------------------------ */

static void count_wait(void *data, const char *gate, uint64_t ms)
{
    struct promoter *promoter = data;

    reporter_count(promoter->worker, STATISTIC_WAIT, bytes_of_string(gate), ms);
}

static bool has_time(void *data)
{
    const struct promoter *promoter = data;

    return clock_monotonic_ms() - promoter->turn_ms < EVALUATIONS_MS;
}

static void take_results(struct promoter *promoter)
{
    const struct watch_turn *turn = &promoter->turn;

    CHECK(turn->n_due <= TURN_MAX && turn->n_unverified <= TURN_MAX && turn->n_work <= TURN_MAX);
    promoter->next = promoter->next_awaited = promoter->next_lacking = promoter->n_taken = 0;
    for (size_t i = 0; i < turn->n_unverified; i++) {
        enqueue(promoter, promoter->unverified[i]);
    }
    receipter_wake(promoter->receipter);
    verify_next(promoter);
    propose_next(promoter);
}

/* The rest of a turn's reading: its large promotion, and the work outside the log. */
static void finish_run(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, aside);
    const uint64_t began_ms = clock_monotonic_ms();
    const size_t n_due = promoter->turn.n_due;

    if (promoter->turn.has_large) {
        promotion_watch_finish(promoter->watch, &promoter->turn);
    }
    if (promoter->turn.n_due > n_due) {
        examine(promoter, bytes_of_string(promoter->due[n_due]), &promoter->large_due);
    }
    for (size_t i = 0; i < promoter->turn.n_work; i++) {
        webhooks_search(promoter->webhooks, promoter->work[i]);
        attachments_search(promoter->attachments, promoter->work[i]);
    }
    if (promoter->turn.has_large) {
        promoter->large_ms = began_ms + (clock_monotonic_ms() - began_ms) * LARGE_REST_FACTOR;
    }
}

static void finish_done(struct pool_work *work)
{
    struct promoter *promoter = container_of(work, struct promoter, aside);

    if (periodic_end(&promoter->job)) {
        webhooks_send(promoter->webhooks);
        attachments_merge(promoter->attachments);
        take_results(promoter);
    }
}

/* One turn of the watch. */
static void turn(struct promoter *promoter)
{
    const uint64_t now_ms = agreed_time_ms(promoter->worker), steady_ms = clock_monotonic_ms();

    PRE(!promoter->is_busy);
    pull_check_free(promoter->large_due.check); /* A failure may have cut the last turn short. */
    promoter->large_due = (struct due){};
    promoter->turn = (struct watch_turn){
        .now_ms = now_ms,
        .evaluations_max = TURN_MAX,
        .spacing_ms = SPACING_MS,
        .due = promoter->due,
        .due_max = TURN_MAX,
        .unverified = promoter->unverified,
        .work = promoter->work,
        .work_max = TURN_MAX,
        .awaited = promoter->awaited,
        .awaited_max = TURN_MAX,
        .lacking = promoter->lacking,
        .lacking_max = TURN_MAX,
        .waited = count_wait,
        .has_time = has_time,
        .data = promoter,
        .large_ms = now_ms + (promoter->large_ms > steady_ms ? promoter->large_ms - steady_ms : 0)};
    promoter->turn_ms = steady_ms;
    if (promoter->is_told) {
        promoter->is_told = false;
        atomic_store(&promoter->has_changed, false);
    }
    promotion_watch_turn(promoter->watch, &promoter->turn);
    if (promoter->turn.has_large || promoter->turn.n_work > 0) {
        promoter->is_busy = true;
        webhooks_begin_search(promoter->webhooks);
        attachments_begin_search(promoter->attachments);
        periodic_begin(&promoter->job);
        pool_start(&promoter->worker->loop, &promoter->aside, finish_run, finish_done);
    } else {
        take_results(promoter);
    }
}

static void tick(struct periodic *job)
{
    struct promoter *promoter = container_of(job, struct promoter, job);

    if (promoter->current != NULL && promoter->current->check != NULL) {
        promoter->current = NULL;
        propose_next(promoter);
        return;
    }
    if (promoter->is_busy) {
        return; /* The last proposal starts the timer again. */
    }
    if (periodic_leads(job)) {
        turn(promoter);
    } else {
        automatic_watch_follow(promoter->automatic, agreed_stamp_ms(promoter->worker));
        periodic_after(job, TICK_MS);
    }
}

/* Gates wait by the wall clock, which may jump, so the next turn comes within TICK_MS. */
static void turn_later(struct promoter *promoter)
{
    uint64_t now_ms = agreed_time_ms(promoter->worker);
    uint64_t wait_ms = promoter->turn.next_ms > now_ms ? promoter->turn.next_ms - now_ms : 0;

    if (promoter->n_taken == TURN_MAX || atomic_load(&promoter->has_changed)) {
        wait_ms = TURN_GAP_MS; /* There may be more. */
    }
    if (wait_ms == 0 || automatic_watch_is_searching(promoter->automatic)) {
        wait_ms = 1; /* After 0, libuv may run the next turn without serving clients first. */
    }
    periodic_after(&promoter->job, wait_ms < TICK_MS ? wait_ms : TICK_MS);
}

/* Bring the next turn forward, but do not run one for every entry. */
static void changed_cb(struct task *task)
{
    struct promoter *promoter = container_of(task, struct promoter, changed);
    uint64_t since_ms = clock_monotonic_ms() - promoter->turn_ms;
    uint64_t wait_ms = since_ms < TURN_GAP_MS ? TURN_GAP_MS - since_ms : 0;

    promoter->is_told = true;
    if (periodic_is_closing(&promoter->job)) {
        periodic_end(&promoter->job); /* promoter_stop() counted this message. */
    } else if (!promoter->is_busy) {
        periodic_soon(&promoter->job, wait_ms);
    }
}

/* Runs on the control thread. */
static void catalog_changed(void *data)
{
    struct promoter *promoter = data;

    if (!atomic_exchange(&promoter->has_changed, true)) {
        mailbox_post(&promoter->worker->mailbox, &promoter->changed);
    }
}

struct promoter *promoter_start(struct worker *worker)
{
    struct promoter *promoter = memory_zero(sizeof *promoter);

    promoter->worker = worker;
    promoter->verify.data = promoter;
    promoter->propose.may_be_refused = true; /* A refusal concerns only its promotion. */
    promoter->watch = promotion_watch_open(worker->catalog);
    promoter->automatic = automatic_watch_open(worker->catalog);
    promoter->webhooks = webhooks_open(worker);
    promoter->attachments = attachments_open(worker);
    promoter->receipter = receipter_open(worker);
    promoter->notices = exception_notices_open(worker);
    promoter->remotes = remote_watch_open(worker);
    promoter->changed.run = changed_cb;
    list_init(&promoter->attempts);
    periodic_open(&promoter->job, JOB_PROMOTIONS, worker, tick, NULL);
    periodic_after(&promoter->job, TICK_MS);
    promoter->listener = (struct change_listener){.cb = catalog_changed, .data = promoter};
    catalog_listen(worker->catalog, &promoter->listener);
    return promoter;
}

void promoter_stop(struct promoter *promoter, void (*stopped_cb)(void *data), void *data)
{
    catalog_unlisten(promoter->worker->catalog, &promoter->listener);
    if (atomic_load(&promoter->has_changed) && !promoter->is_told) {
        periodic_begin(&promoter->job); /* A message is on its way to changed_cb(). */
    }
    promoter->closed_cb = stopped_cb;
    promoter->closed_data = data;
    periodic_close(&promoter->job, close_next, promoter);
    if (promoter->is_verifying) {
        verify_cancel(&promoter->verify);
    }
    LIST_FOR_EACH (item, &promoter->attempts) {
        struct attempt *attempt = container_of(item, struct attempt, link);

        if (attempt->check != NULL) {
            pull_check_cancel(attempt->check);
        }
    }
}
