#include "node/api/cluster/reach.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/memory.h"
#include "node/api/cluster/roll_call.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/probe.h"
#include "node/core/peers/request.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/restart_wait.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define REACH_PATH "/internal/v1/reach/"

/* --- calling back ----------------------------------------------------------------------------- */

static void ping_done(struct peer_request *ping, enum error error, const struct reason *why)
{
    struct exchange *exchange = ping->data;

    if (error == OK) {
        exchange_answer(exchange, 204, NULL, BYTES_NONE);
    } else {
        exchange_answer(exchange, 502, "text/plain; charset=utf-8", bytes_of_string(why->text));
    }
    exchange_release(exchange);
    free(ping);
}

static void get_reach(struct exchange *exchange)
{
    static const struct peer_events events = {.done = ping_done};
    struct peer_request *ping;
    uint64_t member;

    if (!hex_parse_u64(exchange_parameter(exchange, "member"), &member)) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"not a valid node ID"});
        return;
    }
    ping = memory_alloc(sizeof *ping);
    peer_ping_init(ping, member, true, &events);
    ping->data = exchange;
    exchange_hold(exchange);
    peer_request_start(exchange_worker(exchange)->peers, ping);
}

const struct route routes_reach_of_peers[] = {
    ROUTE(HTTP_GET_, REACH_PATH "{member}", ACCESS_PEER, get_reach),
    {},
};

/* --- asking ----------------------------------------------------------------------------------- */

void reach_ask(struct roll_call *call)
{
    char target[sizeof REACH_PATH + 16];

    snprintf(target, sizeof target, REACH_PATH "%016" PRIx64, peers_self(call->worker->peers));
    roll_call_start(call, target);
}

static bool is_running(const struct consensus_status *log, uint64_t member)
{
    const struct member_status *status = consensus_find_member(log, member);

    return status != NULL && member_is_running(status);
}

bool reach_awaits_running(const struct roll_call *call, const struct consensus_status *log)
{
    for (size_t i = 0; i < call->n; i++) {
        if (call->replies[i].is_pending && is_running(log, call->replies[i].member)) {
            return true;
        }
    }
    return false;
}

static enum error explain(struct worker *worker, const struct roll_reply *reply, struct reason *why)
{
    struct member_record member;
    struct catalog_txn txn;
    enum error error = OK;

    catalog_read(worker->catalog, &txn);
    if (catalog_member(&txn, reply->member, &member) == OK) {
        error = fail(why, ERROR_UNAVAILABLE,
                     reply->status == 0 ? "this node cannot reach " BYTES_FMT " (%s)"
                                        : BYTES_FMT " cannot reach this node (%s)",
                     BYTES_ARG(member.name),
                     reply->status == 0 || reply->status == 502 ? reply->text.text
                                                                : "it refused to run the check");
    }
    catalog_read_end(&txn);
    return error;
}

enum error reach_judge(const struct roll_call *call, const struct consensus_status *log,
                       struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; error == OK && i < call->n; i++) {
        const struct roll_reply *reply = &call->replies[i];

        if (reply->status == 0 ? log == NULL || is_running(log, reply->member)
                               : reply->status != 204) {
            error = explain(call->worker, reply, why);
        }
    }
    return error;
}
