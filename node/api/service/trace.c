#include "node/api/service/service.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/refusals.h"
#include "node/api/remotes/remotes.h"
#include "node/core/traffic/recent.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"

#include <stdio.h>
#include <stdlib.h>

/* The answer of one node: a refusal, and requests, whose texts may grow sixfold by escapes. */
constexpr unsigned ANSWER_MAX = REFUSAL_SIZE_MAX + RECENT_ANSWER_MAX * 4096u;

/* --- one node --------------------------------------------------------------------------------- */

/* This node's refusal of the request, if any, and its other records as "handled". NULL: it has no
 * record of the request. */
static json_t *recall(struct worker *worker, struct bytes request)
{
    json_t *record = NULL, *handled = json_array();
    struct buffer text;
    struct reason why;

    buffer_init(&text, REFUSAL_SIZE_MAX);
    if (refusals_find(access_refusals(worker->access), request, &text) &&
        json_parse(buffer_view(&text), REFUSAL_SIZE_MAX, &record, &why) != OK) {
        record = NULL;
    }
    buffer_release(&text);
    traffic_find(worker->traffic, request, handled);
    if (record == NULL && json_array_size(handled) == 0) {
        json_decref(handled);
        return NULL;
    }
    record = record != NULL ? record : json_object();
    json_object_set_new(record, "handled", handled);
    return record;
}

static void get_for_peer(struct exchange *exchange)
{
    json_t *record = recall(exchange_worker(exchange), exchange_parameter(exchange, "request"));
    struct bytes value;

    if (record != NULL && !exchange_query(exchange, "handled", 0, &value)) {
        json_object_del(record, "handled");
    }
    if (record != NULL && json_object_size(record) > 0) {
        exchange_answer_json(exchange, 200, record);
        return;
    }
    json_decref(record);
    exchange_fail(exchange, ERROR_NOT_FOUND, NULL);
}

const struct route routes_refusals_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/refusals/{request}", ACCESS_PEER, get_for_peer),
    ROUTE(HTTP_GET_, "/internal/v1/remotes/{remote}/wanted", ACCESS_PEER, wanted_get_for_peer),
    {},
};

/* --- all nodes -------------------------------------------------------------------------------- */

struct trace {
    char request[LOG_ORIGIN_MAX + 1];
    json_t *refusal; /* NULL: not found. */
    json_t *handled; /* In chronological order. */
};

static void trace_free(void *data)
{
    struct trace *trace = data;

    json_decref(trace->refusal);
    json_decref(trace->handled);
    free(trace);
}

/* Clients choose ids, so two people may have used the same one. */
static bool is_visible(const struct exchange *exchange, const json_t *record)
{
    return bytes_equal(json_member_bytes(record, "user"), exchange_actor(exchange)) ||
           exchange_may(exchange, ACTION_ADMIN, BYTES_NONE);
}

/* Times have a fixed length, so their texts can be sorted. */
static void insert(json_t *list, json_t *item)
{
    const char *time = json_member_string(item, "time");
    size_t at = json_array_size(list);

    while (at > 0 && time != NULL) {
        const char *before = json_member_string(json_array_get(list, at - 1), "time");

        if (before == NULL || strcmp(before, time) <= 0) {
            break;
        }
        at--;
    }
    json_array_insert(list, at, item);
}

/* Only administrators get the explanation for a repository that the caller used by another name,
 * and may not know. */
static void hide_repository(const struct exchange *exchange, json_t *refusal)
{
    if (json_object_del(refusal, "is_hidden") == 0 &&
        !exchange_may(exchange, ACTION_ADMIN, BYTES_NONE)) {
        json_object_set(refusal, "because", json_object_get(refusal, "message"));
        json_object_set_new(refusal, "grants", json_array());
        json_object_set_new(refusal, "way_out", json_null());
    }
}

static void take(struct exchange *exchange, json_t *record_taken)
{
    struct trace *trace = exchange_data(exchange);
    json_t *handled = json_object_get(record_taken, "handled"), *item;
    size_t i;

    json_array_foreach(handled, i, item)
    {
        if (is_visible(exchange, item)) {
            insert(trace->handled, item);
        }
    }
    json_object_del(record_taken, "handled");
    if (trace->refusal == NULL && json_object_size(record_taken) > 0 &&
        is_visible(exchange, record_taken)) {
        hide_repository(exchange, record_taken);
        trace->refusal = json_incref(record_taken);
    }
    json_decref(record_taken);
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    if (json_is_object(answer->json)) {
        take(exchange, json_incref(answer->json));
    }
}

/* The record of the node that the client contacted; other nodes only did parts of the request. */
static const json_t *first_of(const json_t *handled)
{
    const json_t *item;
    size_t i;

    json_array_foreach(handled, i, item)
    {
        if (json_object_get(item, "peer") == NULL) {
            return item;
        }
    }
    return json_array_get(handled, 0);
}

/* Describe a request that was not refused for lack of rights, in the same form. */
static json_t *describe(const struct trace *trace)
{
    const json_t *first = first_of(trace->handled);
    const char *why = json_member_string(first, "because");
    int64_t status = json_member_int(first, "status", 0);
    bool is_refused = status == 401 || status == 403 || status == 429;
    json_t *answer = json_object();
    char because[400];

    snprintf(because, sizeof because, "%s responded with %lld%s%s",
             json_member_string(first, "node"), (long long)status, why != NULL ? ": " : "",
             why != NULL ? why : "");
    json_object_set_new(answer, "allowed", json_boolean(!is_refused));
    json_object_set_new(answer, "because", json_string(because));
    json_object_set_new(answer, "grants", json_array());
    json_object_set_new(answer, "way_out", json_null());
    json_object_set_new(answer, "request", json_string(trace->request));
    json_object_set(answer, "time", json_object_get(first, "time"));
    json_object_set(answer, "user", json_object_get(first, "user"));
    json_object_set(answer, "path", json_object_get(first, "path"));
    json_object_set_new(answer, "message", json_string(why != NULL ? why : ""));
    return answer;
}

static void all_answered(struct exchange *exchange)
{
    const struct trace *trace = exchange_data(exchange);
    json_t *answer;

    if (trace->refusal == NULL && json_array_size(trace->handled) == 0) {
        exchange_fail(exchange, ERROR_NOT_FOUND,
                      &(struct reason){
                          "no node has a record of this request by you: each node keeps its last "
                          "10,000 rejected requests and a few thousand others until it restarts"});
        return;
    }
    answer = trace->refusal != NULL ? json_copy(trace->refusal) : describe(trace);
    json_object_set(answer, "handled", trace->handled);
    exchange_answer_json(exchange, 200, answer);
}

void trace_answer(struct exchange *exchange, struct bytes request)
{
    struct trace *trace = memory_zero(sizeof *trace);
    json_t *record = recall(exchange_worker(exchange), request);
    char target[64 + LOG_ORIGIN_MAX];

    snprintf(trace->request, sizeof trace->request, "%.*s", BYTES_ARG(request));
    trace->handled = json_array();
    exchange_set_data(exchange, trace, trace_free);
    if (record != NULL) {
        take(exchange, record);
    }
    snprintf(target, sizeof target, "/internal/v1/refusals/%s?handled=1", trace->request);
    ask_members(exchange, &(struct ask_members){.target = target,
                                                .answer_max = ANSWER_MAX,
                                                .answered = member_answered,
                                                .done = all_answered});
}
