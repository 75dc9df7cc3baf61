#include "node/events/sender.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/event.h"
#include "node/events/lane.h"
#include "node/events/post.h"
#include "promotion/receipts/stage_receipts.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* All decisions are made in turns. A change of the catalog, an answer or the end of a pause only
 * asks for one:
 *
 *   match the receivers to the webhooks --> leader? --> confirmed? --> for each receiver: send the
 *   next event --> store the progress of all
 *
 * A node that was frozen or is cut off still takes itself for the leader, and a new leader's
 * catalog may be behind. So it sends only for TRUST_MS after a quorum has confirmed a read. Even
 * then two leaders may overlap; but each begins at a position up to which all was delivered, so a
 * receiver sees repetitions, and never an event before its predecessor, unless it has refused that
 * one (lane.h).
 *
 * Without webhooks there is no timer, and only a new webhook wakes the sender. */

constexpr unsigned ROLE_POLL_MS = 250; /* Nothing announces that this node has become the leader. */
constexpr unsigned TRUST_MS = 1000;
constexpr unsigned PROGRESS_MS = 1000; /* Between two entries of progress. */
/* The loop serves clients, too, so a turn has a limit for each webhook, and one that all of them
 * share (struct event_walk). The next turn goes on with the webhook at which that was used up. */
constexpr unsigned WEBHOOK_WORK = 256;
constexpr unsigned TURN_WORK = 2048;
constexpr unsigned POST_WORK = 32; /* To start a request. */
/* There may be thousands of entries a second, and each turn costs something for every webhook. */
constexpr unsigned TURN_GAP_MS = 20;

struct receiver {
    struct event_sender *sender;
    struct list link;
    char name[WEBHOOK_NAME_MAX + 1];
    struct lane lane;
    struct post post;
    bool is_posting;
    atomic_uint_fast64_t counts[POST_RESULT_N];
};

struct event_sender {
    struct worker *worker;
    struct outbound *outbound;
    struct periodic job;
    struct list receivers;
    uv_mutex_t lock;      /* For changes of that list, and for other threads that read it. */
    struct list *counted; /* Under the lock: the link at which event_sender_counts() last ended. */
    size_t first_place;   /* The next turn sends to the webhooks from this place on. */
    struct change_listener settings, work; /* The second one only while term is set. */
    struct task changed;
    atomic_bool has_changed; /* That task is on its way from the control thread. */
    uint64_t term;           /* In which this node leads and has webhooks; 0: it does not. */
    struct control_read confirmation;
    bool is_confirming;
    uint64_t asked_term;       /* In which it was asked for. */
    uint64_t trusted_until_ms; /* On the steady clock, like all times here. */
    struct periodic_proposal progress;
    struct webhook_progress unstored[WEBHOOKS_MAX]; /* During a turn. */
    uint64_t store_due_ms;
    uint64_t turn_ms; /* The time of the last turn. */
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* --- one receiver ----------------------------------------------------------------------------- */

static void settle(struct receiver *receiver, const struct post_outcome *outcome)
{
    struct event_sender *sender = receiver->sender;
    const bool is_refused = outcome->result == POST_REFUSED;
    const bool is_skipped = is_refused && lane_skips_if_refused(&receiver->lane);

    receiver->counts[is_refused && !is_skipped ? POST_FAILED : outcome->result]++;
    if (!lane_settle(&receiver->lane, outcome, clock_monotonic_ms(),
                     agreed_time_ms(sender->worker))) {
        return;
    }
    if (outcome->result == POST_DELIVERED) {
        LOG_INFO("webhook %s: its receiver is accepting events again", receiver->name);
    } else {
        LOG_WARN("webhook %s: an event %s: %s", receiver->name, is_skipped ? "is skipped" : "waits",
                 outcome->why.text);
    }
}

static void posted_cb(struct post *post, const struct post_outcome *outcome)
{
    struct receiver *receiver = container_of(post, struct receiver, post);

    receiver->is_posting = false;
    settle(receiver, outcome);
    periodic_soon(&receiver->sender->job, 0);
}

static void stop_posting(struct receiver *receiver)
{
    if (receiver->is_posting) {
        receiver->is_posting = false;
        post_cancel(&receiver->post);
    }
}

/* A deployment that the event sets off would be refused without the promotion's receipts. */
static uint64_t wait_for_receipts_ms(const struct worker *worker, struct catalog_txn *txn,
                                     const struct event *event)
{
    uint64_t now_ms = agreed_time_ms(worker), end_ms = event->time_ms + STAGE_RECEIPTS_WAIT_MS;

    return now_ms < end_ms &&
                   stage_receipts_are_pending(txn, json_member_bytes(event->data, "promotion"))
               ? end_ms - now_ms
               : 0;
}

/* Subtracts from *work what it spends on reading events. */
static void send_next(struct receiver *receiver, struct catalog_txn *txn,
                      const struct webhook_record *webhook, uint64_t now_ms, size_t *work)
{
    struct event_sender *sender = receiver->sender;
    struct lane *lane = &receiver->lane;
    struct post_outcome outcome = {.result = POST_FAILED};

    if (lane->due_ms > now_ms) {
        lane_look_for_news(lane, txn, webhook, work);
    }
    while (!receiver->is_posting && lane->due_ms <= now_ms) {
        const uint64_t due_ms = lane->due_ms;
        const struct event *event = lane_next(lane, txn, webhook, work);
        uint64_t wait_ms;
        enum error error;

        if (event == NULL && lane->due_ms != due_ms) {
            continue;
        }
        if (event == NULL) {
            if (*work == 0) {
                periodic_soon(&sender->job, 1); /* After 0, libuv may not poll in between. */
            }
            return;
        }
        wait_ms = wait_for_receipts_ms(sender->worker, txn, event);
        if (wait_ms > 0) {
            periodic_soon(&sender->job, wait_ms);
            return;
        }
        error = post_start(&receiver->post, txn, webhook, event, &outcome.why);
        receiver->is_posting = error == OK;
        if (error == ERROR_UNSUPPORTED) {
            lane_pass(lane);
        } else if (error != OK) {
            settle(receiver, &outcome);
        }
    }
    if (!receiver->is_posting) {
        periodic_soon(&sender->job, lane->due_ms - now_ms);
    }
}

/* Returns the work that it has done. */
static size_t serve(struct receiver *receiver, struct catalog_txn *txn,
                    const struct webhook_record *webhook, uint64_t now_ms)
{
    size_t left = WEBHOOK_WORK;

    if (webhook->is_paused || receiver->is_posting) {
        return 0;
    }
    send_next(receiver, txn, webhook, now_ms, &left);
    return WEBHOOK_WORK - left + (receiver->is_posting ? POST_WORK : 0);
}

/* --- all receivers ---------------------------------------------------------------------------- */

/* Searches the whole list, beginning after the link. So names in order are found at once. */
static struct receiver *find_receiver(struct event_sender *sender, struct list *after,
                                      struct bytes name)
{
    struct list *item = after;

    do {
        item = item->next;
        if (item != &sender->receivers &&
            bytes_equal_string(name, container_of(item, struct receiver, link)->name)) {
            return container_of(item, struct receiver, link);
        }
    } while (item != after);
    return NULL;
}

static struct receiver *receiver_open(struct event_sender *sender, struct bytes name)
{
    struct receiver *receiver = memory_zero(sizeof *receiver);

    receiver->sender = sender;
    snprintf(receiver->name, sizeof receiver->name, BYTES_FMT, BYTES_ARG(name));
    receiver->post =
        (struct post){.worker = sender->worker, .outbound = sender->outbound, .cb = posted_cb};
    list_init(&receiver->link);
    return receiver;
}

static void receivers_close(struct list *receivers)
{
    LIST_FOR_EACH (item, receivers) {
        struct receiver *receiver = container_of(item, struct receiver, link);

        stop_posting(receiver);
        lane_forget(&receiver->lane);
        free(receiver);
    }
    list_init(receivers);
}

/* Afterwards there is a receiver for each webhook, in their order. */
static void match_receivers(struct event_sender *sender, struct catalog_txn *txn)
{
    struct webhook_record webhook;
    struct list kept, gone;

    list_init(&kept);
    uv_mutex_lock(&sender->lock);
    WEBHOOK_FOR_EACH (webhook, txn) {
        struct receiver *receiver = find_receiver(sender, &sender->receivers, webhook.name);

        receiver = receiver != NULL ? receiver : receiver_open(sender, webhook.name);
        list_remove(&receiver->link);
        list_append(&kept, &receiver->link);
    }
    list_move(&sender->receivers, &gone);
    list_move(&kept, &sender->receivers);
    sender->counted = &sender->receivers;
    uv_mutex_unlock(&sender->lock);
    receivers_close(&gone);
}

void event_sender_counts(struct event_sender *sender, struct bytes webhook,
                         uint64_t out[POST_RESULT_N])
{
    struct receiver *receiver;

    uv_mutex_lock(&sender->lock);
    receiver = find_receiver(sender, sender->counted, webhook);
    sender->counted = receiver != NULL ? &receiver->link : sender->counted;
    for (size_t i = 0; i < POST_RESULT_N; i++) {
        out[i] = receiver != NULL ? receiver->counts[i] : 0;
    }
    uv_mutex_unlock(&sender->lock);
}

/* --- progress --------------------------------------------------------------------------------- */

/* The next turn finds again what could not be stored. */
static void stored_cb(struct periodic_proposal *request, enum error, const struct command_result *)
{
    periodic_soon(&container_of(request, struct event_sender, progress)->job, 0);
}

static void store_progress(struct event_sender *sender, size_t n, uint64_t now_ms)
{
    if (n == 0 || sender->progress.is_pending) {
        return;
    }
    if (now_ms < sender->store_due_ms) {
        periodic_soon(&sender->job, sender->store_due_ms - now_ms);
        return;
    }
    sender->store_due_ms = now_ms + PROGRESS_MS;
    command_webhook_progress(periodic_command(&sender->progress), &sender->progress.id,
                             sender->unstored, n);
    periodic_propose(&sender->job, &sender->progress, "record which events were delivered",
                     stored_cb);
}

/* --- leading ---------------------------------------------------------------------------------- */

/* What was not stored in an earlier term is forgotten: another leader may have gone on from there.
 */
static void set_term(struct event_sender *sender, uint64_t term)
{
    if (term == sender->term) {
        return;
    }
    if (sender->term == 0) {
        catalog_listen(sender->worker->catalog, &sender->work);
    } else if (term == 0) {
        catalog_unlisten(sender->worker->catalog, &sender->work);
    }
    sender->term = term;
    sender->trusted_until_ms = 0;
    LIST_FOR_EACH (item, &sender->receivers) {
        struct receiver *receiver = container_of(item, struct receiver, link);

        stop_posting(receiver);
        lane_forget(&receiver->lane);
    }
}

static void confirmed_cb(struct control_read *request, enum error error)
{
    struct event_sender *sender = container_of(request, struct event_sender, confirmation);

    sender->is_confirming = false;
    /* From the answer on, or a quorum that is slower than TRUST_MS would stop all events. */
    if (error == OK && sender->asked_term == sender->term) {
        sender->trusted_until_ms = clock_monotonic_ms() + TRUST_MS;
    }
    if (periodic_end(&sender->job)) {
        periodic_soon(&sender->job, error == OK ? 0 : ROLE_POLL_MS);
    }
}

static void confirm(struct event_sender *sender)
{
    if (!sender->is_confirming) {
        sender->is_confirming = true;
        sender->asked_term = sender->term;
        periodic_begin(&sender->job);
        control_read(sender->worker, &sender->confirmation, confirmed_cb);
    }
}

static void lead(struct event_sender *sender, struct catalog_txn *txn, uint64_t now_ms)
{
    struct list *item = &sender->receivers;
    struct webhook_record webhook;
    const size_t first = sender->first_place;
    size_t n = 0, place = 0, next = first, work = 0;

    WEBHOOK_FOR_EACH (webhook, txn) {
        struct receiver *receiver;
        struct webhook_state stored;

        item = item->next;
        receiver = container_of(item, struct receiver, link);
        CHECK(n < WEBHOOKS_MAX && bytes_equal_string(webhook.name, receiver->name));
        catalog_webhook_state(txn, webhook.name, &stored);
        if (lane_follow(&receiver->lane, &webhook, &stored)) {
            stop_posting(receiver);
        }
        if (place++ == next && work < TURN_WORK) {
            work += serve(receiver, txn, &webhook, now_ms);
            next++;
        }
        if (lane_progress(&receiver->lane, &stored, &sender->unstored[n].state)) {
            sender->unstored[n++].name = webhook.name;
        }
    }
    sender->first_place = next < place ? next : 0;
    if (first > 0 || next < place) {
        periodic_soon(&sender->job, 1); /* Some were left out. */
    }
    store_progress(sender, n, now_ms);
}

static void turn(struct periodic *job)
{
    struct event_sender *sender = container_of(job, struct event_sender, job);
    uint64_t now_ms = clock_monotonic_ms();
    struct consensus_status status;
    struct catalog_txn txn;
    bool has_webhooks;

    sender->turn_ms = now_ms;
    control_status(sender->worker->control, &status);
    catalog_read(sender->worker->catalog, &txn);
    match_receivers(sender, &txn);
    has_webhooks = !list_is_empty(&sender->receivers);
    set_term(sender, has_webhooks && periodic_leads(job) ? status.progress.term : 0);
    if (sender->term == 0) {
        if (has_webhooks) {
            periodic_soon(job, ROLE_POLL_MS);
        }
    } else if (now_ms < sender->trusted_until_ms) {
        lead(sender, &txn, now_ms);
    } else {
        confirm(sender);
    }
    catalog_read_end(&txn);
}

/* --- life ------------------------------------------------------------------------------------- */

static void changed_cb(struct task *task)
{
    struct event_sender *sender = container_of(task, struct event_sender, changed);
    uint64_t since_ms = clock_monotonic_ms() - sender->turn_ms;

    atomic_store(&sender->has_changed, false);
    if (periodic_is_closing(&sender->job)) {
        periodic_end(&sender->job); /* event_sender_close() counted this task. */
    } else {
        periodic_soon(&sender->job, since_ms < TURN_GAP_MS ? TURN_GAP_MS - since_ms : 0);
    }
}

/* Runs on the control thread. */
static void catalog_changed(void *data)
{
    struct event_sender *sender = data;

    if (!atomic_exchange(&sender->has_changed, true)) {
        mailbox_post(&sender->worker->mailbox, &sender->changed);
    }
}

struct event_sender *event_sender_open(struct worker *worker)
{
    static const enum table settings[] = {TABLE_WEBHOOKS};
    static const enum table work[] = {TABLE_EVENTS, TABLE_WEBHOOK_STATES, TABLE_STAGE_RECEIPTS};
    struct event_sender *sender = memory_zero(sizeof *sender);
    struct outbound_rules rules;

    sender->worker = worker;
    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    sender->outbound = outbound_open(&worker->loop, &rules);
    list_init(&sender->receivers);
    sender->counted = &sender->receivers;
    CHECK(uv_mutex_init(&sender->lock) == 0);
    sender->changed.run = changed_cb;
    sender->settings = sender->work = (struct change_listener){
        .tables = settings, .n_tables = 1, .cb = catalog_changed, .data = sender};
    sender->work.tables = work;
    sender->work.n_tables = sizeof work / sizeof work[0];
    periodic_open(&sender->job, JOB_EVENTS, worker, turn, NULL);
    periodic_after(&sender->job, 0);
    catalog_listen(worker->catalog, &sender->settings);
    return sender;
}

static void outbound_closed_cb(void *data)
{
    struct event_sender *sender = data;

    sender->closed_cb(sender->closed_data);
    uv_mutex_destroy(&sender->lock);
    free(sender);
}

static void job_closed_cb(void *data)
{
    struct event_sender *sender = data;

    outbound_close(sender->outbound, outbound_closed_cb, sender);
}

void event_sender_close(struct event_sender *sender, void (*closed_cb)(void *data), void *data)
{
    set_term(sender, 0);
    catalog_unlisten(sender->worker->catalog, &sender->settings);
    if (atomic_load(&sender->has_changed)) {
        periodic_begin(&sender->job);
    }
    receivers_close(&sender->receivers);
    sender->counted = &sender->receivers;
    sender->closed_cb = closed_cb;
    sender->closed_data = data;
    periodic_close(&sender->job, job_closed_cb, sender);
}
