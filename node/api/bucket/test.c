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
#include "node/http/response.h"
#include "node/http/waits.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdatomic.h>
#include <stdio.h>

/* A test hashes and sends up to 70 MiB on a loop that also serves pulls. */
constexpr unsigned RUNNING_MAX = 2;

static atomic_uint n_running;

struct test_state {
    struct bucket_settings settings;
    bool is_in_force; /* They are the cluster's settings. */
    bool is_running;  /* It counts in n_running. */
};

/* Fills the lists of the answer. */
static void add_findings(const struct trial_outcome *outcome, json_t *warnings, json_t *unchecked)
{
    static const struct {
        const char *name, *what, *remedy, *warning;
    } checks[TRIAL_CHECKS] = {
        [TRIAL_VERSIONING] =
            {"versioning", "whether the bucket keeps versions",
             "Allow s3:GetBucketVersioning, or check it in the provider's console.",
             "The bucket has versioning enabled: deleted objects use space until a lifecycle rule "
             "for old versions removes them."},
        [TRIAL_LIFECYCLE] =
            {"lifecycle", "whether a lifecycle rule deletes or archives layers",
             "Allow s3:GetLifecycleConfiguration, or check it in the provider's console.",
             "A lifecycle rule expires or archives objects below this prefix: "
             "those layers would be lost."},
        [TRIAL_ADOPTED] = {"adopted", "whether adopted layers can be read",
                           "Check --adopt-prefix, and allow s3:ListBucket for it.",
                           "A lifecycle rule expires or archives objects below --adopt-prefix: "
                           "adopted layers would be lost."},
        [TRIAL_LISTS] = {"lists", "whether the bucket's lists are complete",
                         "`caisson bucket prune` may miss orphaned objects and uploads."},
    };

    for (size_t i = 0; i < TRIAL_CHECKS; i++) {
        const char *why = outcome->checks[i].why_unknown.text;
        char text[sizeof(struct reason) + 200];

        if (outcome->checks[i].warns) {
            json_array_append_new(warnings, json_string(checks[i].warning));
        }
        if (why[0] != '\0') {
            snprintf(text, sizeof text, "The test could not check %s (%s). %s", checks[i].what, why,
                     checks[i].remedy);
            json_array_append_new(warnings, json_of_text(bytes_of_string(text)));
            json_array_append_new(unchecked, json_string(checks[i].name));
        }
    }
}

static void answer(struct exchange *exchange, const struct trial_outcome *outcome, json_t *warnings)
{
    static const char *const owners[] = {[BUCKET_OWNER_UNKNOWN] = "unknown",
                                         [BUCKET_OWNER_SELF] = "this",
                                         [BUCKET_OWNER_OTHER] = "other",
                                         [BUCKET_OWNER_MISSING] = "none"};
    json_t *unchecked = json_array();

    add_findings(outcome, warnings, unchecked);
    exchange_answer_json(exchange, 200,
                         json_pack("{s:s, s:o, s:s, s:b, s:o, s:o}", "node",
                                   exchange_worker(exchange)->self->name, "error",
                                   outcome->error != OK
                                       ? json_of_text(bytes_of_string(outcome->why.text))
                                       : json_null(),
                                   "owner", owners[outcome->owner], "wrote", outcome->has_written,
                                   "warnings", warnings, "unchecked", unchecked));
    exchange_release(exchange);
}

static void tested_new_cb(void *exchange, const struct trial_outcome *outcome)
{
    answer(exchange, outcome, json_array());
}

/* A cluster writes nothing unless owner.json names it. That is only in order for a restored
 * cluster, whose record names the same owner. A bucket from a file gets its owner.json a moment
 * later. */
static enum error owner_check(struct catalog_txn *txn, const struct trial_outcome *outcome,
                              json_t *warnings, struct reason *why)
{
    struct bucket_record record;
    struct objects_count count;

    if (!catalog_bucket(txn, &record)) {
        return fail(why, ERROR_NOT_FOUND, NO_BUCKET);
    }
    if (outcome->owner == BUCKET_OWNER_OTHER &&
        !bytes_equal_string(record.owner, outcome->owner_id)) {
        return fail(why, ERROR_FOREIGN,
                    "this prefix belongs to another cluster, according to its owner.json, so "
                    "nothing is written: choose another prefix, or run `caisson bucket take-over` "
                    "if that cluster no longer exists");
    }
    if (outcome->owner != BUCKET_OWNER_MISSING) {
        return OK;
    }
    catalog_count_objects(txn, &count);
    if (count.stored.blobs > 0) {
        return fail(why, ERROR_FOREIGN,
                    "the bucket has no owner.json, so nothing is written: if it is the right "
                    "bucket, run `caisson bucket take-over`");
    }
    json_array_append_new(warnings,
                          json_string("The bucket has no owner.json yet, so nothing is written. If "
                                      "this persists, run `caisson bucket take-over`."));
    return OK;
}

static void tested_own_cb(void *exchange, const struct trial_outcome *tried)
{
    struct trial_outcome outcome = *tried;
    json_t *warnings = json_array();
    struct catalog_txn txn;

    if (outcome.error == OK) {
        catalog_read(exchange_worker(exchange)->catalog, &txn);
        outcome.error = owner_check(&txn, tried, warnings, &outcome.why);
        catalog_read_end(&txn);
    }
    answer(exchange, &outcome, warnings);
}

static enum error test_prepare(struct api_call *call)
{
    struct test_state *state = call->state;
    struct bucket_record current, *record = &state->settings.record;
    bool exists = catalog_bucket(call->txn, &current);
    enum error error;

    if (call->body == NULL && !exists) {
        return fail(call->why, ERROR_NOT_FOUND, NO_BUCKET);
    }
    state->is_in_force = call->body == NULL;
    call->body = call->body != NULL ? call->body : bucket_json(&current);
    error = bucket_settings_read(call->body, &state->settings, call->why);
    record->is_read_only |= exists && !catalog_owns_bucket(call->txn);
    record->has_adopted = exists && current.has_adopted;
    return error;
}

static bool take_room(struct exchange *exchange, size_t, size_t)
{
    struct test_state *state = api_call_of(exchange)->state;

    state->is_running = atomic_fetch_add(&n_running, 1) < RUNNING_MAX;
    if (!state->is_running) {
        atomic_fetch_sub(&n_running, 1);
    }
    return state->is_running;
}

static void test_release(void *data)
{
    const struct test_state *state = data;

    if (state->is_running) {
        atomic_fetch_sub(&n_running, 1);
    }
}

static void refuse(struct exchange *exchange)
{
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     "other tests of the bucket are still running on this node; try again later");
}

static void test_run(struct exchange *exchange)
{
    struct api_call *call = api_call_of(exchange);
    const struct test_state *state = call->state;

    exchange_hold(exchange);
    trial_start(call->worker, &state->settings.record,
                state->is_in_force ? TRIAL_TEST : TRIAL_QUICK_TEST,
                state->is_in_force ? tested_own_cb : tested_new_cb, exchange);
}

static void test_start(struct api_call *call)
{
    static const struct wait_limit limit = {WAIT_BUCKET_TESTS, take_room, refuse};

    if (!exchange_is_in_line(call->exchange, &limit) && take_room(call->exchange, 1, 0)) {
        test_run(call->exchange);
    } else {
        exchange_wait_for_room(call->exchange, &limit, 1, false, test_run);
    }
}

static void test_at_node(struct exchange *exchange)
{
    struct bytes name;

    if (!exchange_query(exchange, "node", 0, &name) || exchange_is_internal(exchange) ||
        member_route(exchange, name)) {
        api_run(exchange);
    }
}

static const struct api_operation test = {.body = API_BODY_OPTIONAL,
                                          .state_size = sizeof(struct test_state),
                                          .state_release = test_release,
                                          .view = test_prepare,
                                          .then = test_start};

const struct route routes_bucket_test[] = {
    ROUTE_ROW(HTTP_POST_, "/api/v1/bucket/test", ACCESS_ADMIN, test_at_node, &test, false),
    {},
};
