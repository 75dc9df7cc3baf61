/*   the exchange's worker --> the first worker: one request for each remote, all at once --> back
 *
 * Meanwhile, the other members do the same. */

#include "node/api/remotes/probe.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/api/remotes/health.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

constexpr unsigned PROBE_S =
    8; /* A connection that is not accepted fails sooner, with its own cause. */
constexpr unsigned PROBES_SIZE_MAX = REMOTES_MAX *
                                     2048u; /* The size limit for one member's answer. */

struct probe {
    struct probing *probing;
    struct upstream_request request;
    char remote[REMOTE_NAME_MAX + 1];
    bool is_running;
};

struct probing {
    struct exchange *exchange;
    struct worker *worker; /* The worker that runs the exchange. */
    void (*done)(struct probing *probing);
    struct task task;
    uv_timer_t timer;
    json_t *results;
    size_t n, n_running;
    struct probe probes[REMOTES_MAX];
};

bool member_contacts_upstreams(struct worker *worker, uint64_t member)
{
    uint64_t members[MEMBERS_MAX];
    size_t n = members_for(worker, 0, members);

    return members_contain(members, n, member);
}

/* --- this node -------------------------------------------------------------------------------- */

static void done_run(struct task *task)
{
    struct probing *probing = container_of(task, struct probing, task);
    struct exchange *exchange = probing->exchange;

    probing->done(probing);
    json_decref(probing->results);
    free(probing);
    exchange_release(exchange);
}

static void timer_closed_cb(uv_handle_t *timer)
{
    struct probing *probing = timer->data;

    probing->task.run = done_run;
    mailbox_post(&probing->worker->mailbox, &probing->task);
}

static void probe_end(struct probe *probe, const char *trouble)
{
    struct probing *probing = probe->probing;

    probe->is_running = false;
    json_object_set_new(probing->results, probe->remote, json_of_text(bytes_of_string(trouble)));
    if (--probing->n_running == 0) {
        uv_close((uv_handle_t *)&probing->timer, timer_closed_cb);
    }
}

/* A registry need not serve "/v2/" to everybody, and its token service may insist on a scope (400).
 * Such refusals still show that it can be reached. */
static void probed_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    const struct upstream_answer *answer = &request->answer;
    bool is_reached = error == OK || answer->token_status == 400 ||
                      (answer->is_final && answer->status < 500);

    probe_end(request->data, is_reached ? "" : why->text);
}

static void timeout_cb(uv_timer_t *timer)
{
    struct probing *probing = timer->data;
    struct reason why;

    reason_set(&why, "no response for %u s", PROBE_S);
    for (size_t i = 0; i < probing->n; i++) {
        if (probing->probes[i].is_running) {
            upstream_cancel(&probing->probes[i].request);
            probe_end(&probing->probes[i], why.text);
        }
    }
}

static void probe_start(struct probing *probing, const struct remote_record *remote)
{
    static const struct upstream_events events = {.done = probed_cb};
    struct probe *probe = &probing->probes[probing->n++];

    *probe = (struct probe){.probing = probing, .request.data = probe, .is_running = true};
    snprintf(probe->remote, sizeof probe->remote, BYTES_FMT, BYTES_ARG(remote->name));
    probing->n_running++;
    upstream_probe(probing->worker->first, remote, &probe->request, &events);
}

static void probing_run(struct task *task)
{
    struct probing *probing = container_of(task, struct probing, task);
    struct worker *first = probing->worker->first;
    struct remote_record remote;
    struct catalog_txn txn;

    CHECK(uv_timer_init(&first->loop, &probing->timer) == 0);
    probing->timer.data = probing;
    catalog_read(first->catalog, &txn);
    REMOTE_FOR_EACH (remote, &txn) {
        const struct remote_settings *settings = known_settings(remote.settings, NULL);

        if (settings != NULL && !settings->is_offline && !remote.is_ending &&
            probing->n < REMOTES_MAX) {
            probe_start(probing, &remote);
        }
    }
    catalog_read_end(&txn);
    if (probing->n == 0) {
        uv_close((uv_handle_t *)&probing->timer, timer_closed_cb);
    } else {
        uv_timer_start(&probing->timer, timeout_cb, PROBE_S * UINT64_C(1000), 0);
    }
}

static void probing_start(struct exchange *exchange, void (*done)(struct probing *probing))
{
    struct probing *probing = memory_zero(sizeof *probing);

    probing->exchange = exchange;
    probing->worker = exchange_worker(exchange);
    probing->done = done;
    probing->results = json_object();
    probing->task.run = probing_run;
    exchange_hold(exchange);
    mailbox_post(&probing->worker->first->mailbox, &probing->task);
}

static void answer_peer(struct probing *probing)
{
    exchange_answer_json(probing->exchange, 200, json_incref(probing->results));
}

void probes_get_for_peer(struct exchange *exchange)
{
    probing_start(exchange, answer_peer);
}

/* --- all nodes -------------------------------------------------------------------------------- */

/* The exchange's data meanwhile. */
struct gathering {
    json_t *health;
    json_t *nodes; /* By name: the node's results, or null if it did not answer. */
    json_t *own;   /* This node's results, which name the remotes. */
    struct asking *asking;
    void (*next)(struct exchange *exchange);
};

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    const struct gathering *gathering = exchange_data(exchange);

    if (member_contacts_upstreams(exchange_worker(exchange), answer->member)) {
        json_object_set(gathering->nodes, answer->name,
                        answer->json != NULL ? answer->json : json_null());
    }
}

/* For one remote. A node without a result has not answered, or does not know the remote yet. */
static json_t *nodes_json(json_t *nodes, const char *remote)
{
    json_t *list = json_array(), *results;
    const char *node;

    json_object_foreach(nodes, node, results)
    {
        const char *trouble = json_member_string(results, remote);
        json_t *one = json_pack("{s:s, s:n}", "node", node, "ok");

        if (trouble != NULL) {
            json_object_set_new(one, "ok", json_boolean(trouble[0] == '\0'));
        }
        if (trouble != NULL && trouble[0] != '\0') {
            json_object_set_new(one, "trouble", json_string(trouble));
        }
        json_array_append_new(list, one);
    }
    return list;
}

static void all_answered(struct exchange *exchange)
{
    struct gathering *gathering = exchange_data(exchange);
    void (*next)(struct exchange *exchange) = gathering->next;
    const char *remote;
    json_t *trouble;

    json_object_foreach(gathering->own, remote, trouble)
    {
        health_set_nodes(gathering->health, remote, nodes_json(gathering->nodes, remote));
    }
    exchange_set_data(exchange, gathering->health, health_free);
    json_decref(gathering->nodes);
    json_decref(gathering->own);
    free(gathering);
    next(exchange);
}

static void own_done(struct probing *probing)
{
    struct gathering *gathering = exchange_data(probing->exchange);

    gathering->own = json_incref(probing->results);
    ask_members_own(gathering->asking, json_incref(probing->results));
}

static bool own_start(struct exchange *exchange, struct asking *asking)
{
    struct gathering *gathering = exchange_data(exchange);

    gathering->asking = asking;
    probing_start(exchange, own_done);
    return true;
}

void probes_gather(struct exchange *exchange, void (*next)(struct exchange *exchange))
{
    struct gathering *gathering = memory_zero(sizeof *gathering);

    *gathering =
        (struct gathering){.health = exchange_data(exchange), .nodes = json_object(), .next = next};
    exchange_set_data(exchange, gathering, NULL);
    ask_members(exchange, &(struct ask_members){.target = "/internal/v1/remote/probes",
                                                .answer_max = PROBES_SIZE_MAX,
                                                .idle_ms = PROBE_S * 1000 + ASK_MEMBERS_MS,
                                                .ask_self = own_start,
                                                .answered = member_answered,
                                                .done = all_answered});
}
