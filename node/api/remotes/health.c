#include "node/api/remotes/health.h"

#include "base/clock.h"
#include "base/json.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>

/* A success shows that a node gets through if it is at most this much older than the last failure
 * of another node. When all nodes try at once, a timeout ends well after the successes. */
constexpr int SAME_TIME_MS = 60000;
/* A node with trouble is asked less often, so its last failure may outlast the cause. */
constexpr int FAILING_MS = 15 * 60000;

static void visit_status(void *data, const struct upstream_status *status)
{
    uint64_t now_ms = clock_monotonic_ms();
    json_t *one;

    if (status->ended_ms == 0) {
        return;
    }
    one = json_pack("{s:b, s:o, s:I}", "up", (int)status->is_up, "trouble",
                    json_of_text(bytes_of_string(status->trouble)), "age_ms",
                    (json_int_t)(now_ms - status->ended_ms));
    if (status->is_local) {
        json_object_set_new(one, "local", json_true());
    }
    if (status->good_ms != 0) {
        json_object_set_new(one, "good_age_ms",
                            json_integer((json_int_t)(now_ms - status->good_ms)));
    }
    if (status->limit_remaining >= 0) {
        json_object_set_new(one, "limit_remaining", json_integer(status->limit_remaining));
    }
    json_object_set_new(data, status->name, one);
}

static json_t *own_results(struct worker *worker)
{
    json_t *results = json_object();

    upstream_visit(worker->first->upstream, visit_status, results);
    return results;
}

json_t *health_here(struct worker *worker)
{
    json_t *health = json_object(), *results = own_results(worker);

    health_merge(health, peers_name(worker->peers, peers_self(worker->peers)).text, results);
    json_decref(results);
    return health;
}

/* INT64_MAX: never. */
static int64_t age(const json_t *one, const char *key)
{
    return json_member_int(one, key, INT64_MAX);
}

/* What is known of a remote. "latest" is the latest result of all, "shared" the latest that is not
 * one node's trouble, and "local" lists those that may be. */
static json_t *known_of(json_t *health, const char *remote)
{
    if (json_object_get(health, remote) == NULL) {
        json_object_set_new(health, remote, json_pack("{s:[]}", "local"));
    }
    return json_object_get(health, remote);
}

static void keep_later(json_t *known, const char *key, json_t *one)
{
    if (age(one, "age_ms") < age(json_object_get(known, key), "age_ms")) {
        json_object_set(known, key, one);
    }
}

static void add_by_name(json_t *list, json_t *result_taken)
{
    struct bytes name = json_member_bytes(result_taken, "node");
    size_t at = 0;

    while (at < json_array_size(list) &&
           bytes_compare(json_member_bytes(json_array_get(list, at), "node"), name) < 0) {
        at++;
    }
    json_array_insert_new(list, at, result_taken);
}

void health_merge(json_t *health, const char *node, json_t *theirs)
{
    const char *name;
    json_t *one;

    json_object_foreach(theirs, name, one)
    {
        json_t *known = known_of(health, name);

        if (age(one, "good_age_ms") < age(known, "good_age_ms")) {
            json_object_set(known, "good_age_ms", json_object_get(one, "good_age_ms"));
        }
        keep_later(known, "latest", one);
        if (!json_is_true(json_object_get(one, "local"))) {
            keep_later(known, "shared", one);
        } else if (age(one, "age_ms") < FAILING_MS) {
            add_by_name(json_object_get(known, "local"),
                        json_pack("{s:s, s:b, s:o}", "node", node, "ok", 0, "trouble",
                                  json_of_text(json_member_bytes(one, "trouble"))));
        }
    }
}

void health_set_nodes(json_t *health, const char *remote, json_t *nodes_taken)
{
    json_object_set_new(known_of(health, remote), "nodes", nodes_taken);
}

/* Is some node getting through, whatever trouble the others have? */
static bool gets_through(const json_t *known)
{
    const json_t *shared = json_object_get(known, "shared");
    int64_t age_ms = age(shared, "age_ms");

    return json_is_true(json_object_get(shared, "up")) &&
           (age_ms <= SAME_TIME_MS ||
            age_ms - SAME_TIME_MS <= age(json_object_get(known, "latest"), "age_ms"));
}

void health_free(void *health)
{
    json_decref(health);
}

void health_show(const json_t *health, struct bytes remote, uint64_t now_ms, json_t *state)
{
    char name[REMOTE_NAME_MAX + 1];
    const json_t *known, *one;
    int64_t good_ms, limit;

    snprintf(name, sizeof name, "%.*s", BYTES_ARG(remote));
    known = json_object_get(health, name);
    if (json_object_get(known, "nodes") != NULL) {
        json_object_set(state, "nodes", json_object_get(known, "nodes"));
    }
    if (gets_through(known) && json_array_size(json_object_get(known, "local")) > 0) {
        json_object_set(state, "failing_nodes", json_object_get(known, "local"));
    }
    one = json_object_get(known, gets_through(known) ? "shared" : "latest");
    if (json_object_get(one, "up") == NULL) {
        return;
    }
    json_object_set_new(state, "up", json_boolean(json_is_true(json_object_get(one, "up"))));
    if (json_member_bytes(one, "trouble").size > 0) {
        json_object_set(state, "trouble", json_object_get(one, "trouble"));
    }
    limit = json_member_int(one, "limit_remaining", -1);
    if (limit >= 0) {
        json_object_set_new(state, "limit_remaining", json_integer(limit));
    }
    good_ms = age(known, "good_age_ms");
    if (good_ms >= 0 && (uint64_t)good_ms < now_ms) {
        json_object_set_new(state, "answered", json_of_time(now_ms - (uint64_t)good_ms));
    }
}

void health_get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, own_results(exchange_worker(exchange)));
}
