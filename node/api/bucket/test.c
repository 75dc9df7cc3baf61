/* POST /api/v1/bucket/test: one node tries the bucket, or the settings in the body. */

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/bucket/bucket.h"
#include "node/api/bucket/settings.h"
#include "node/api/cluster/cluster.h"
#include "node/api/operation.h"
#include "node/bucket/trial.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/forward.h"
#include "node/http/response.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

static json_t *warnings_of(const struct trial_outcome *outcome)
{
    json_t *list = json_array();

    if (outcome->keeps_versions) {
        json_array_append_new(list, json_string("The bucket keeps versions: deleted objects take "
                                                "space until a lifecycle rule removes them."));
    }
    if (outcome->has_lifecycle) {
        json_array_append_new(list, json_string("A lifecycle rule expires or archives objects "
                                                "below this prefix: those layers would be lost."));
    }
    return list;
}

static void tested_cb(void *exchange, const struct trial_outcome *outcome)
{
    static const char *const owners[] = {[BUCKET_OWNER_UNKNOWN] = "unknown",
                                         [BUCKET_OWNER_SELF] = "this",
                                         [BUCKET_OWNER_OTHER] = "other",
                                         [BUCKET_OWNER_MISSING] = "none"};

    exchange_answer_json(
        exchange, 200,
        json_pack(
            "{s:s, s:o, s:s, s:b, s:o}", "node", exchange_worker(exchange)->self->name, "error",
            outcome->error != OK ? json_of_text(bytes_of_string(outcome->why.text)) : json_null(),
            "owner", owners[outcome->owner], "wrote", outcome->has_written, "warnings",
            warnings_of(outcome)));
    exchange_release(exchange);
}

static enum error test_prepare(struct api_call *call)
{
    struct bucket_settings *settings = call->state;
    struct bucket_record current;
    bool exists = catalog_bucket(call->txn, &current);
    enum error error;

    if (call->body == NULL && !exists) {
        return fail(call->why, ERROR_NOT_FOUND, NO_BUCKET);
    }
    call->body = call->body != NULL ? call->body : bucket_json(&current);
    error = bucket_settings_read(call->body, settings, call->why);
    settings->record.is_read_only |= exists && !catalog_owns_bucket(call->txn);
    return error;
}

static void test_start(struct api_call *call)
{
    const struct bucket_settings *settings = call->state;

    exchange_hold(call->exchange);
    trial_start(call->worker, &settings->record, TRIAL_TEST, tested_cb, call->exchange);
}

static void test_at_node(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    uint64_t id = worker->self->id;
    struct member_record member;
    struct catalog_txn txn;
    struct bytes name;

    if (exchange_query(exchange, "node", 0, &name) && !exchange_is_internal(exchange)) {
        catalog_read(worker->catalog, &txn);
        id = member_find(&txn, name, &member) ? member.id : 0;
        catalog_read_end(&txn);
    }
    if (id == worker->self->id) {
        api_run(exchange);
    } else if (id == 0) {
        exchange_fail(exchange, ERROR_NOT_FOUND,
                      &(struct reason){"there is no such node: see `caisson node list`"});
    } else {
        proxy_to_member(exchange, id);
    }
}

static const struct api_operation test = {.body = API_BODY_OPTIONAL,
                                          .state_size = sizeof(struct bucket_settings),
                                          .view = test_prepare,
                                          .then = test_start};

const struct route routes_bucket_test[] = {
    ROUTE_ROW(HTTP_POST_, "/api/v1/bucket/test", ACCESS_ADMIN, test_at_node, &test, false),
    {0},
};
