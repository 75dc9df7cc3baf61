/* POST /api/v1/cluster/leader: move leadership to another voter, before maintenance and in drills.
 * Any node accepts the request and forwards it to the leader. */

#include "node/api/cluster/cluster.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/json_body.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/control/leader_space.h"
#include "node/core/peers/body.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned ANSWER_MAX = 16 * 1024;

struct handover {
    struct exchange *exchange;
    struct control_transfer transfer;
    struct peer_request request; /* To the leader, if that is another node. */
    struct buffer body, answer;
    uint64_t to; /* 0: any voter that has caught up. */
};

static void handover_free(void *data)
{
    struct handover *handover = data;

    buffer_release(&handover->body);
    buffer_release(&handover->answer);
    free(handover);
}

/* --- at the leader ---------------------------------------------------------------------------- */

static void transfer_cb(struct control_transfer *transfer, enum error error)
{
    struct handover *handover = transfer->data;
    struct exchange *exchange = handover->exchange;
    struct consensus_status log;

    if (error != OK) {
        exchange_fail(exchange, error, &transfer->why);
    } else {
        control_status(exchange_worker(exchange)->control, &log);
        exchange_answer_json(
            exchange, 202,
            json_pack("{s:o, s:o}", "from", json_sprintf("%016" PRIx64, log.id), "to",
                      handover->to == 0 ? json_null() : json_sprintf("%016" PRIx64, handover->to)));
    }
    exchange_release(exchange);
}

/* --- at another node -------------------------------------------------------------------------- */

static void forward_piece(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct handover, request)->answer, piece);
}

static void forward_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct handover *handover = container_of(request, struct handover, request);
    struct exchange *exchange = handover->exchange;

    if (error == OK && buffer_status(&handover->answer) == OK) {
        exchange_answer(exchange, peer_status(request), "application/json",
                        buffer_view(&handover->answer));
    } else {
        exchange_fail(exchange, error == OK ? ERROR_PEER : error, why);
    }
    exchange_release(exchange);
}

static void forward(struct handover *handover, uint64_t leader)
{
    static const struct peer_events events = {.piece = forward_piece, .done = forward_done};
    struct exchange *exchange = handover->exchange;

    peer_request_init(&handover->request, leader, "POST", "/api/v1/cluster/leader", &events);
    peer_request_header(&handover->request, "X-Caisson-Actor", exchange_actor(exchange));
    peer_request_body(&handover->request, buffer_view(&handover->body));
    exchange_hold(exchange);
    peer_request_start(exchange_worker(exchange)->peers, &handover->request);
}

/* --- a dry run -------------------------------------------------------------------------------- */

static bool has_other_voter(const struct consensus_status *log)
{
    for (size_t i = 0; i < log->n_members; i++) {
        if (log->members[i].role == MEMBER_VOTER && log->members[i].member.id != log->leader) {
            return true;
        }
    }
    return false;
}

/* Returns JSON null if there is no such member. */
static json_t *name_json(struct catalog_txn *txn, uint64_t id)
{
    struct member_record member;

    return catalog_member(txn, id, &member) == OK ? json_of_text(member.name) : json_null();
}

/* The node that gets a dry run answers it, because the leader may run a version that has none. */
static void answer_dry_run(const struct handover *handover, const struct consensus_status *log)
{
    struct exchange *exchange = handover->exchange;
    struct cluster_record cluster;
    struct catalog_txn txn;
    json_t *difference;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    difference =
        json_pack("{s:[{s:s, s:o, s:s, s:{s:o}, s:{s:o}}]}", "changes", "kind", "cluster", "name",
                  json_of_text(catalog_cluster(&txn, &cluster) == OK ? cluster.id : BYTES_NONE),
                  "action", "change", "before", "leader", name_json(&txn, log->leader), "after",
                  "leader", name_json(&txn, handover->to));
    catalog_read_end(&txn);
    dry_run_answer(exchange, difference, false, NULL);
    json_decref(difference);
}

/* --- the request ------------------------------------------------------------------------------ */

static enum error find_member(struct worker *worker, const json_t *body, uint64_t *id,
                              struct reason *why)
{
    const char *wanted = json_member_string(body, "member");
    struct member_record member;
    struct catalog_txn txn;

    *id = 0;
    if (json_object_get(body, "member") == NULL) {
        return OK;
    }
    if (wanted == NULL) {
        return fail(why, ERROR_INVALID, "member must be a string with a node's name or ID");
    }
    catalog_read(worker->catalog, &txn);
    *id = member_find(&txn, bytes_of_string(wanted), &member) ? member.id : 0;
    catalog_read_end(&txn);
    if (*id != 0 && member.is_witness) {
        return fail(why, ERROR_INVALID,
                    "%.64s is a witness and cannot remain the leader: specify another node",
                    wanted);
    }
    if (*id != 0 && member.labels.is_standby) {
        return fail(why, ERROR_INVALID,
                    "%.64s is in the standby site and cannot lead: specify another node, or run "
                    "`caisson site switch-over`",
                    wanted);
    }
    if (*id != 0 && member.labels.is_nonvoting) {
        return fail(why, ERROR_INVALID,
                    "%.64s has no vote and cannot lead: specify another node, or first run "
                    "`caisson node update %.64s --votes yes`",
                    wanted, wanted);
    }
    return *id != 0 ? OK
                    : fail(why, ERROR_NOT_FOUND,
                           "no node is named \"%.64s\": `caisson cluster status` lists the nodes",
                           wanted);
}

static enum error read_body(struct handover *handover, struct bytes bytes, struct reason *why)
{
    static const char *const allowed[] = {"member", NULL};
    json_t *body;
    enum error error = json_body_optional(bytes, "the handover", allowed, &body, why);

    if (error == OK) {
        error = find_member(exchange_worker(handover->exchange), body, &handover->to, why);
    }
    json_decref(body);
    return error;
}

/* 0: the log chooses. It might take a witness, which could hand back to this node. */
static uint64_t choose_successor(struct worker *worker, const struct consensus_status *log)
{
    struct placement members;

    placement_now(worker, &members);
    return members.n_witnesses > 0 ? member_with_most_space(log, &members, true) : 0;
}

static void body_cb(struct exchange *exchange, struct bytes bytes)
{
    struct handover *handover = memory_zero(sizeof *handover);
    struct worker *worker = exchange_worker(exchange);
    struct consensus_status log;
    struct reason why = {""};
    enum error error;

    handover->exchange = exchange;
    buffer_init(&handover->body, API_BODY_MAX);
    buffer_init(&handover->answer, ANSWER_MAX);
    buffer_append(&handover->body, bytes);
    exchange_set_data(exchange, handover, handover_free);
    error = read_body(handover, bytes, &why);
    control_status(worker->control, &log);
    if (error == OK && log.leader == 0) {
        error = fail(&why, ERROR_UNAVAILABLE,
                     "there is currently no leader, so leadership cannot be transferred");
    }
    if (error == OK && handover->to == log.leader) {
        error = fail(&why, ERROR_EXISTS, "that node is already the leader");
    }
    if (error == OK && !has_other_voter(&log)) {
        error = fail(&why, ERROR_UNAVAILABLE, "there is no other voter that could take over");
    }
    if (error == OK && log.leader != log.id && exchange_is_internal(exchange)) {
        error = fail(&why, ERROR_UNAVAILABLE, "the leader changed during the request; try again");
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
    } else if (exchange_is_dry_run(exchange)) {
        answer_dry_run(handover, &log);
    } else if (log.leader != log.id) {
        forward(handover, log.leader);
    } else {
        handover->to = handover->to != 0 ? handover->to : choose_successor(worker, &log);
        handover->transfer.data = handover;
        exchange_hold(exchange);
        control_transfer(worker, &handover->transfer, handover->to, transfer_cb);
    }
}

static void post_leader(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, body_cb);
}

const struct route routes_leader[] = {
    ROUTE_WITH_DRY_RUN(HTTP_POST_, "/api/v1/cluster/leader", ACCESS_ADMIN, post_leader),
    {},
};
