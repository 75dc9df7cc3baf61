#include "node/api/bucket/bucket.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/bucket/settings.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/bucket/bucket.h"
#include "node/bucket/record_copy.h"
#include "node/bucket/trial.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/table.h"

#include <stdlib.h>

#define PATH "/api/v1/bucket"

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *reason_json(const struct reason *why, bool counts)
{
    return counts && why->text[0] != '\0' ? json_of_text(bytes_of_string(why->text)) : json_null();
}

static json_t *state_json(const struct api_call *call)
{
    struct objects_count count;
    struct bucket_status status;

    catalog_count_objects(call->txn, &count);
    bucket_status(call->worker->bucket, &status);
    return json_pack(
        "{s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "owned",
        catalog_owns_bucket(call->txn), "why_down", reason_json(&status.why_down, !status.is_up),
        "why_no_writes", reason_json(&status.why_no_writes, status.exists && !status.may_write),
        "write_failure", reason_json(&status.write_failure, true), "delete_failure",
        reason_json(&status.delete_failure, true), "renewal_failure",
        reason_json(&status.renewal_failure, true), "stored", bucket_count_json(count.stored),
        "cold", bucket_count_json(count.cold), "needed", bucket_count_json(count.needed), "waiting",
        bucket_count_json(count.waiting), "missing", bucket_count_json(count.missing), "dead",
        bucket_count_json(count.dead), "unreadable", bucket_count_json(count.unreadable));
}

static enum error bucket_show(struct api_call *call)
{
    struct bucket_record record;

    if (!catalog_bucket(call->txn, &record)) {
        return fail(call->why, ERROR_NOT_FOUND, NO_BUCKET);
    }
    call->answer = bucket_json(&record);
    json_object_set_new(call->answer, "state", state_json(call));
    return OK;
}

static json_t *buckets_export(struct catalog_txn *txn)
{
    struct bucket_record record;

    return catalog_bucket(txn, &record) ? json_pack("[o]", bucket_json(&record)) : json_array();
}

/* --- changing --------------------------------------------------------------------------------- */

static bool has_objects(struct catalog_txn *txn)
{
    struct objects_count count;

    catalog_count_objects(txn, &count);
    return count.stored.blobs > 0;
}

static bool is_elsewhere(struct catalog_txn *txn, const struct bucket_record *wanted)
{
    struct bucket_record current;

    return !catalog_bucket(txn, &current) || !bucket_is_same_place(&current, wanted);
}

static enum error bucket_put(struct api_call *call)
{
    struct bucket_settings settings;
    enum error error = bucket_settings_read(call->body, &settings, call->why);

    if (error != OK) {
        return error;
    }
    if (json_array_size(json_object_get(call->together, "buckets")) > 1) {
        return fail(call->why, ERROR_INVALID, "a cluster has at most one bucket");
    }
    if (!(settings.is_forced && call->exchange != NULL) && catalog_has_bucket(call->txn) &&
        is_elsewhere(call->txn, &settings.record) && has_objects(call->txn)) {
        return fail(call->why, ERROR_INVALID,
                    "this is a different location, which must already have all objects: use "
                    "`caisson bucket update`, which verifies that before it switches");
    }
    command_bucket_put(call->command, call->id, call->actor, &settings.record, false);
    return OK;
}

/* A forced one answers only when all objects count as lost: until then, a push or an import would
 * skip the layers that it should bring back. */
static enum error bucket_delete(struct api_call *call)
{
    if (call->result == NULL) {
        call->has_more = bytes_equal_string(api_query(call, "force"), "true");
        command_bucket_delete(call->command, call->id, call->actor, call->has_more);
    } else if (catalog_copies_are_due(call->txn)) {
        call->has_more = true;
        command_blob_copies(call->command, call->id, call->actor);
    }
    return OK;
}

/* --- a new place gets its owner.json before any node looks for it ----------------------------- */

/* Objects move together with their owner.json. What is wrong is left for bucket_put() to refuse. */
bool bucket_needs_claim(struct catalog_txn *txn, json_t *body)
{
    struct bucket_settings settings;
    struct reason why;

    return bucket_settings_read(body, &settings, &why) == OK &&
           is_elsewhere(txn, &settings.record) &&
           (!catalog_has_bucket(txn) || (catalog_owns_bucket(txn) && !has_objects(txn)));
}

struct claim_wait {
    bucket_claimed_cb cb;
    void *data;
};

static void tried_cb(void *data, const struct trial_outcome *outcome)
{
    const struct claim_wait wait = *(struct claim_wait *)data;

    free(data);
    if (outcome->error != OK) {
        wait.cb(wait.data, ERROR_UNAVAILABLE, &outcome->why);
    } else if (outcome->owner == BUCKET_OWNER_OTHER) {
        wait.cb(wait.data, ERROR_CONFLICT,
                &(struct reason){"this prefix belongs to another cluster, according to its "
                                 "owner.json: choose another prefix"});
    } else {
        wait.cb(wait.data, OK, &outcome->why);
    }
}

void bucket_claim(struct worker *worker, json_t *body, bucket_claimed_cb cb, void *data)
{
    struct claim_wait *wait = memory_zero(sizeof *wait);
    struct bucket_settings settings;
    struct reason why;
    enum error error = bucket_settings_read(body, &settings, &why);

    CHECK(error == OK);
    *wait = (struct claim_wait){cb, data};
    trial_start(worker, &settings.record, TRIAL_CLAIM, tried_cb, wait);
}

/* --- PUT -------------------------------------------------------------------------------------- */

static void release_body(void *body)
{
    json_decref(body);
}

/* The driver takes the body over. */
static void put_continue(struct exchange *exchange)
{
    static const struct api_operation put = {
        .reads_first = true, .setting = &bucket_handler, .change = bucket_put, .view = bucket_show};

    api_continue(exchange, &put, exchange_data(exchange), NULL);
}

static void claimed_cb(void *exchange, enum error error, const struct reason *why)
{
    if (error == OK || json_is_true(json_object_get(exchange_data(exchange), "force"))) {
        put_continue(exchange);
    } else if (error == ERROR_CONFLICT) {
        exchange_fail_as(exchange, 409, "CONFLICT", NULL, "%s", why->text);
    } else {
        exchange_fail_as(exchange, 502, "UNAVAILABLE", NULL, "%s", why->text);
    }
    exchange_release(exchange);
}

static void put_fresh_cb(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct catalog_txn txn;
    bool claims;

    catalog_read(worker->catalog, &txn);
    claims = !exchange_is_dry_run(exchange) && bucket_needs_claim(&txn, exchange_data(exchange));
    catalog_read_end(&txn);
    if (claims) {
        exchange_hold(exchange);
        bucket_claim(worker, exchange_data(exchange), claimed_cb, exchange);
    } else {
        put_continue(exchange);
    }
}

static void put_body_cb(struct exchange *exchange, struct bytes text)
{
    struct reason why;
    json_t *body;
    enum error error = json_parse(text, API_BODY_MAX, &body, &why);

    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    exchange_set_data(exchange, body, release_body);
    exchange_read_fresh(exchange, FRESH_LATEST, put_fresh_cb);
}

static void put_bucket(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, put_body_cb);
}

const struct setting_handler bucket_handler = {&form_kinds[KIND_BUCKET], buckets_export,
                                               bucket_put};

const struct route routes_bucket[] = {
    API_ROUTE(HTTP_GET_, PATH, ACCESS_AUDIT, .view = bucket_show),
    ROUTE_WITH_DRY_RUN(HTTP_PUT_, PATH, ACCESS_ADMIN, put_bucket),
    API_ROUTE(HTTP_DELETE_, PATH, ACCESS_ADMIN, .change = bucket_delete, .waits_for_all = true),
    {},
};
