#include "node/http/handler/ask_members.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "raft/consensus.h"

#include <stdlib.h>
#include <string.h>

constexpr int VALUES_MAX = 200000; /* In one answer. A list of open uploads has the most. */

struct call {
    struct asking *asking;
    struct peer_request request;
    struct buffer text;
    struct peer_name name;
    struct member_answer answer;
};

struct asking {
    struct exchange *exchange;
    struct ask_members ask;
    char *target;
    struct log_origin origin;
    struct list link; /* In slow_askings, if it has an idle_ms. */
    struct task start;
    bool has_turn;
    size_t n_calls, n_pending; /* n_pending: one more until all were asked. */
    struct call *own;
    struct call calls[PEERS_MAX];
};

/* The askings of this thread's worker that have an idle_ms, oldest first. */
static thread_local struct list slow_askings;

static void start_run(struct task *task);

/* Gives the turn of an asking that has ended to the next one of its account. */
static void pass_turn(struct asking *ended)
{
    list_remove(&ended->link);
    LIST_FOR_EACH (item, &slow_askings) {
        struct asking *next = container_of(item, struct asking, link);

        if (!next->has_turn && next->origin.account == ended->origin.account) {
            next->has_turn = true;
            next->start.run = start_run;
            mailbox_post(&exchange_worker(next->exchange)->mailbox, &next->start);
            return;
        }
    }
}

/* Returns false if the asking has to wait for pass_turn(). */
static bool take_turn(struct asking *asking)
{
    size_t n_before = 0;

    if (slow_askings.next == NULL) {
        list_init(&slow_askings);
    }
    LIST_FOR_EACH (item, &slow_askings) {
        n_before += container_of(item, struct asking, link)->origin.account ==
                    asking->origin.account;
    }
    list_append(&slow_askings, &asking->link);
    asking->has_turn = n_before < PEER_QUICK_MAX;
    return asking->has_turn;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct member_answer *)a)->name, ((const struct member_answer *)b)->name);
}

static void asking_release(struct asking *asking)
{
    struct exchange *exchange = asking->exchange;
    struct member_answer sorted[PEERS_MAX];

    if (--asking->n_pending > 0) {
        return;
    }
    for (size_t i = 0; i < asking->n_calls; i++) {
        sorted[i] = asking->calls[i].answer;
    }
    qsort(sorted, asking->n_calls, sizeof sorted[0], compare_names);
    for (size_t i = 0; i < asking->n_calls; i++) {
        asking->ask.answered(exchange, &sorted[i]);
    }
    asking->ask.done(exchange);
    for (size_t i = 0; i < asking->n_calls; i++) {
        json_decref(asking->calls[i].answer.json);
        buffer_release(&asking->calls[i].text);
    }
    if (asking->has_turn) {
        pass_turn(asking);
    }
    free(asking->target);
    free(asking);
    exchange_release(exchange);
}

static void answer_piece(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct call, request)->text, piece);
}

static void answer_done(struct peer_request *request, enum error error, const struct reason *)
{
    struct call *call = container_of(request, struct call, request);
    struct member_answer *answer = &call->answer;

    if (error == OK && peer_status(request) == 200 && buffer_status(&call->text) == OK) {
        answer->text = buffer_view(&call->text);
    }
    if (json_parse_foreign(answer->text, answer->text.size, VALUES_MAX, &answer->json, NULL) !=
        OK) {
        answer->json = NULL;
    }
    asking_release(call->asking);
}

/* Its answer is empty so far. */
static struct call *call_add(struct asking *asking, struct peers *peers, uint64_t member)
{
    struct call *call = &asking->calls[asking->n_calls++];

    PRE(asking->n_calls <= PEERS_MAX);
    call->asking = asking;
    call->name = peers_name(peers, member);
    call->answer = (struct member_answer){.member = member, .name = call->name.text};
    buffer_init(&call->text, asking->ask.answer_max);
    return call;
}

static void question_start(struct asking *asking, struct peers *peers, uint64_t member)
{
    static const struct peer_events events = {.piece = answer_piece, .done = answer_done};
    struct call *call = call_add(asking, peers, member);

    peer_request_init(&call->request, member, "GET", asking->target, &events);
    if (asking->ask.header != NULL) {
        peer_request_header(&call->request, asking->ask.header, asking->ask.header_value);
    }
    call->request.is_quick = true;
    call->request.idle_ms = asking->ask.idle_ms > 0 ? asking->ask.idle_ms : ASK_MEMBERS_MS;
    asking->n_pending++;
    peer_request_start(peers, &call->request);
}

static bool is_connected(struct exchange *exchange, uint64_t member)
{
    struct consensus_status status;

    control_status(exchange_worker(exchange)->control, &status);
    return consensus_is_connected(&status, member);
}

static void ask_others(struct asking *asking, struct peers *peers)
{
    struct exchange *exchange = asking->exchange;
    const struct ask_members *ask = &asking->ask;
    uint64_t members[PEERS_MAX];
    size_t n = peers_members(peers, members);

    for (size_t i = 0; i < n; i++) {
        bool is_silent = !is_connected(exchange, members[i]);

        if (members[i] == peers_self(peers) || (is_silent && ask->skips_silent)) {
            continue;
        }
        if (is_silent && peers_is_far(peers, members[i])) {
            (void)call_add(asking, peers, members[i]);
        } else {
            question_start(asking, peers, members[i]);
        }
    }
}

static void start(struct asking *asking)
{
    struct peers *peers = exchange_worker(asking->exchange)->peers;
    bool asks_others = true;

    if (asking->ask.ask_self != NULL) {
        asking->own = call_add(asking, peers, peers_self(peers));
        asking->n_pending++;
        asks_others = asking->ask.ask_self(asking->exchange, asking);
    }
    if (asks_others) {
        ask_others(asking, peers);
    }
    asking_release(asking);
}

static void start_run(struct task *task)
{
    struct asking *asking = container_of(task, struct asking, start);

    log_origin_set(&asking->origin);
    if (exchange_is_gone(asking->exchange)) { /* Also when the node stops. */
        asking_release(asking);
    } else {
        start(asking);
    }
    log_origin_set(&log_origin_none);
}

void ask_members(struct exchange *exchange, const struct ask_members *ask)
{
    struct asking *asking = memory_zero(sizeof *asking);

    PRE(ask->header == NULL || ask->idle_ms == 0);
    exchange_hold(exchange);
    asking->exchange = exchange;
    asking->ask = *ask;
    asking->target = bytes_to_string(bytes_of_string(ask->target));
    asking->origin = log_origin();
    asking->n_pending = 1;
    if (ask->idle_ms == 0 || take_turn(asking)) {
        start(asking);
    }
}

void ask_members_own(struct asking *asking, json_t *answer_taken)
{
    asking->own->answer.json = answer_taken;
    asking_release(asking);
}
