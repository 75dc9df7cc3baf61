#include "node/http/handler/ask_members.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "raft/consensus.h"

#include <stdlib.h>

struct asking;

struct call {
    struct asking *asking;
    struct peer_request request;
    struct buffer answer;
    uint64_t member;
};

struct asking {
    struct exchange *exchange;
    struct ask_members ask;
    size_t n_calls, n_pending; /* n_pending: one more until all requests are sent. */
    struct call calls[PEERS_MAX];
};

static void asking_release(struct asking *asking)
{
    struct exchange *exchange = asking->exchange;

    if (--asking->n_pending > 0) {
        return;
    }
    asking->ask.done(exchange);
    for (size_t i = 0; i < asking->n_calls; i++) {
        buffer_release(&asking->calls[i].answer);
    }
    free(asking);
    exchange_release(exchange);
}

static void answer_piece(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct call, request)->answer, piece);
}

static void answer_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct call *call = container_of(request, struct call, request);
    struct asking *asking = call->asking;
    struct bytes text = buffer_view(&call->answer);
    bool is_good = error == OK && peer_status(request) == 200 && buffer_status(&call->answer) == OK;

    (void)why;
    asking->ask.answered(asking->exchange, call->member, is_good ? &text : NULL);
    asking_release(asking);
}

static void question_start(struct asking *asking, struct peers *peers, uint64_t member)
{
    static const struct peer_events events = {.piece = answer_piece, .done = answer_done};
    struct call *call = &asking->calls[asking->n_calls++];

    call->asking = asking;
    call->member = member;
    buffer_init(&call->answer, asking->ask.answer_max);
    peer_request_init(&call->request, member, "GET", asking->ask.target, &events);
    if (asking->ask.header != NULL) {
        peer_request_header(&call->request, asking->ask.header, asking->ask.header_value);
    }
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

void ask_members(struct exchange *exchange, const struct ask_members *ask)
{
    struct peers *peers = exchange_worker(exchange)->peers;
    struct asking *asking = memory_zero(sizeof *asking);
    uint64_t members[PEERS_MAX];
    size_t n = peers_members(peers, members);

    exchange_hold(exchange);
    asking->exchange = exchange;
    asking->ask = *ask;
    asking->n_pending = 1;
    for (size_t i = 0; i < n; i++) {
        bool is_silent = !is_connected(exchange, members[i]);

        if (members[i] == peers_self(peers) || (is_silent && ask->skips_silent)) {
            continue;
        }
        if (is_silent && peers_is_far(peers, members[i])) {
            ask->answered(exchange, members[i], NULL);
        } else {
            question_start(asking, peers, members[i]);
        }
    }
    asking_release(asking);
}
