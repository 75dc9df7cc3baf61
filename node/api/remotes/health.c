#include "node/api/remotes/health.h"

#include "base/clock.h"
#include "base/json.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>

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
    if (status->good_ms != 0) {
        json_object_set_new(one, "good_age_ms",
                            json_integer((json_int_t)(now_ms - status->good_ms)));
    }
    if (status->limit_remaining >= 0) {
        json_object_set_new(one, "limit_remaining", json_integer(status->limit_remaining));
    }
    json_object_set_new(data, status->name, one);
}

json_t *health_here(struct worker *worker)
{
    json_t *health = json_object();

    upstream_visit(worker->first->upstream, visit_status, health);
    return health;
}

/* INT64_MAX: never. */
static int64_t age(const json_t *one, const char *key)
{
    return json_member_int(one, key, INT64_MAX);
}

void health_merge(json_t *health, json_t *theirs)
{
    const char *name;
    json_t *one;

    json_object_foreach(theirs, name, one)
    {
        json_t *known = json_object_get(health, name);
        int64_t good_ms = age(one, "good_age_ms"), known_good_ms = age(known, "good_age_ms");

        if (age(one, "age_ms") < age(known, "age_ms")) {
            json_object_set(health, name, one);
            known = one;
        }
        good_ms = good_ms < known_good_ms ? good_ms : known_good_ms;
        if (known != NULL && good_ms != INT64_MAX) {
            json_object_set_new(known, "good_age_ms", json_integer(good_ms));
        }
    }
}

void health_set_nodes(json_t *health, const char *remote, json_t *nodes_taken)
{
    if (json_object_get(health, remote) == NULL) {
        json_object_set_new(health, remote, json_object());
    }
    json_object_set_new(json_object_get(health, remote), "nodes", nodes_taken);
}

void health_free(void *health)
{
    json_decref(health);
}

void health_show(const json_t *health, struct bytes remote, uint64_t now_ms, json_t *state)
{
    char name[REMOTE_NAME_MAX + 1];
    const json_t *one;
    int64_t good_ms, limit;

    snprintf(name, sizeof name, "%.*s", BYTES_ARG(remote));
    one = json_object_get(health, name);
    if (json_object_get(one, "nodes") != NULL) {
        json_object_set(state, "nodes", json_object_get(one, "nodes"));
    }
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
    good_ms = age(one, "good_age_ms");
    if (good_ms >= 0 && (uint64_t)good_ms < now_ms) {
        json_object_set_new(state, "answered", json_of_time(now_ms - (uint64_t)good_ms));
    }
}

void health_get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, health_here(exchange_worker(exchange)));
}
