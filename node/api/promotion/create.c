#include "node/api/promotion/promotion.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/api/image_digest.h"
#include "node/api/promotion/body.h"
#include "node/api/promotion/call.h"
#include "node/api/promotion/fetch.h"
#include "node/api/promotion/linked.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/propose.h"
#include "node/http/key_limits.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/linked.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/idempotency.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/shared_view.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Requests for a promotion, and GETs that wait. */

/* --- requesting ------------------------------------------------------------------------------- */

static void created(struct promotion_call *call, enum error error,
                    const struct command_result *result)
{
    struct promotion_result outcome;

    if (error != OK) {
        promotion_call_fail(call, error, call->propose.why);
        return;
    }
    if (result->error != OK) {
        promotion_call_fail(call, result->error, &result->why);
        return;
    }
    if (promotion_result_read(result->body, &outcome) != OK) {
        promotion_call_fail(call, ERROR_CORRUPT, NULL);
        return;
    }
    snprintf(call->id, sizeof call->id, "%.*s", BYTES_ARG(outcome.id));
    snprintf(call->repetitions, sizeof call->repetitions, BYTES_FMT, BYTES_ARG(outcome.code));
    if (outcome.is_repeat && outcome.code.size == 0) {
        memset(call->repetitions, REPETITION_KEY, LINKED_MAX);
    }
    if (call->linked != NULL) {
        snprintf(call->linked->ids, sizeof call->linked->ids, BYTES_FMT, BYTES_ARG(outcome.id));
    }
    exchange_forget_repositories(call->exchange); /* The promotion has its sources now. */
    exchange_set_header(call->exchange, "Location", "/api/v1/promotions/%s", call->id);
    promotion_call_evaluate_after(call, result);
}

static void propose_create(struct promotion_call *call)
{
    struct bytes key = exchange_header(call->exchange, "Idempotency-Key");
    struct buffer command = api_command();
    struct command_id id;

    promotion_id_make(agreed_stamp_ms(exchange_worker(call->exchange)), call->id);
    command_id_make(&id);
    if (call->body.stages.n > 1) {
        linked_call_write_create(call, &id, key, &command);
    } else {
        command_promotion_create(&command, &id, exchange_actor(call->exchange),
                                 bytes_of_string(call->id), &call->body.request, key,
                                 &call->body.hash);
    }
    promotion_call_propose(call, &command, created);
}

/* Plan for the request's stage with this index. Destroy *out in any case. */
static enum error plan_stage(const struct promotion_call *call, struct catalog_txn *txn,
                             const struct pipeline *pipeline, size_t index, struct promotion *out,
                             struct reason *why)
{
    const struct linked_stages *stages = &call->body.stages;
    struct promotion_request part;
    enum error error;

    promotion_init(out, call->body.request.n_items + call->body.request.n_leaving);
    out->requester = exchange_actor(call->exchange);
    out->created_ms = out->updated_ms = agreed_stamp_ms(exchange_worker(call->exchange));
    linked_request_part(pipeline, &call->body.request, stages, index, &part);
    error = plan_make(txn, pipeline, &part, out, why);
    if (error != OK && stages->n > 1) {
        linked_explain(part.to, why);
    }
    free(part.expects);
    return error != OK ? error : linked_size_check(out, stages->n, why);
}

static bool has_used_key(const struct promotion_call *call, struct catalog_txn *txn)
{
    struct bytes key = exchange_header(call->exchange, "Idempotency-Key"), ids;
    struct digest hash;

    return key.size > 0 &&
           idempotency_find(txn, exchange_actor(call->exchange), key, &ids, &hash) == OK;
}

/* Refuse a promotion that is too large before every node has to find that out in apply. All other
 * errors are left to apply. It also answers a repeated key, for which it plans nothing. */
static void check_size(struct promotion_call *call)
{
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    error = policy_load(&txn, call->body.request.pipeline, &pipeline, NULL);
    for (size_t i = 0; error == OK && i < call->body.stages.n && !has_used_key(call, &txn); i++) {
        struct promotion promotion;

        error = plan_stage(call, &txn, pipeline, i, &promotion, &call->why);
        promotion_destroy(&promotion);
    }
    call->error = error == ERROR_TOO_LARGE ? error : OK;
    pipeline_release(pipeline);
    catalog_read_end(&txn);
}

/* If the request would change nothing, replace its plan by the promotion that would answer it. */
static bool load_achieved(struct promotion_call *call, struct catalog_txn *txn,
                          const struct pipeline *pipeline, struct promotion *promotion)
{
    char id[PROMOTION_ID_SIZE + 1];

    if (!repetition_find_achieved(txn, pipeline, promotion,
                                  agreed_time_ms(exchange_worker(call->exchange)), id)) {
        return false;
    }
    promotion_destroy(promotion);
    CHECK(promotion_load(txn, bytes_of_string(id), promotion) == OK);
    call->repetitions[linked_call_index(call)] = REPETITION_ACHIEVED;
    return true;
}

static void evaluate_plan(struct promotion_call *call, struct catalog_txn *txn,
                          const struct pipeline *pipeline, struct promotion *promotion)
{
    struct evaluation evaluation;

    if (load_achieved(call, txn, pipeline, promotion)) {
        evaluation = (struct evaluation){.result = EVALUATION_CLOSED, .code = ""};
    } else {
        evaluate_planned(txn, pipeline, promotion, agreed_time_ms(exchange_worker(call->exchange)),
                         &evaluation);
        call->brings_nothing = call->body.request.kind == KIND_SYNC &&
                               plan_brings_nothing(txn, promotion);
    }
    if (!promotion_call_find_evidence(call, txn, promotion, &evaluation)) {
        promotion_call_write_answer(call, txn, promotion, &evaluation);
    }
}

static void dry_run_work(struct promotion_call *call)
{
    struct catalog *catalog = exchange_worker(call->exchange)->catalog;
    struct pipeline *pipeline = NULL;
    struct promotion promotion = {};
    struct catalog_txn txn;

    shared_view_begin(catalog);
    catalog_read(catalog, &txn);
    call->error = policy_load(&txn, call->body.request.pipeline, &pipeline, &call->why);
    if (call->error == OK) {
        call->error =
            plan_stage(call, &txn, pipeline, linked_call_index(call), &promotion, &call->why);
    }
    if (call->error == OK) {
        call->error = create_foresee(&txn, pipeline, &promotion,
                                     agreed_time_ms(exchange_worker(call->exchange)), &call->why);
    }
    if (call->error == OK) {
        evaluate_plan(call, &txn, pipeline, &promotion);
    }
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    shared_view_end();
    promotion_destroy(&promotion);
}

static void dry_run(struct promotion_call *call);

static void dry_run_conclude(struct promotion_call *call)
{
    promotion_call_conclude(call, dry_run);
}

/* Plan and decide here without storing anything except findings about evidence. */
static void dry_run(struct promotion_call *call)
{
    promotion_call_work(call, dry_run_work, dry_run_conclude);
}

/* A request requires the right to push to the source, or for a rollback the right to approve there.
 * Deleting tags also requires the right to delete. False: an error was answered. */
static bool may_request(struct promotion_call *call)
{
    const struct promotion_request *request = &call->body.request;
    bool is_rollback = request->kind == KIND_ROLLBACK;
    unsigned actions = promotion_request_actions(request->kind);
    size_t i;

    for (i = 0; i < request->n_items + request->n_leaving; i++) {
        struct bytes source = request->items[i].source;

        if (!exchange_may(call->exchange, actions, source)) {
            exchange_fail_as(call->exchange, 403, "NOT_ELIGIBLE", NULL,
                             "%.*s may not request this promotion: it requires permission to "
                             "promote%s on %.*s%s",
                             BYTES_ARG(exchange_actor(call->exchange)),
                             is_rollback ? " or approve" : "", BYTES_ARG(source),
                             exchange_limit_note(call->exchange, actions, source));
            return false;
        }
        if (i >= request->n_items && request->items[i].n_tags > 0 &&
            !exchange_may(call->exchange, ACTION_DELETE, source)) {
            exchange_fail_as(call->exchange, 403, "NOT_ELIGIBLE", NULL,
                             BYTES_FMT
                             " may not delete tags of " BYTES_FMT
                             ": it requires the permission delete there%s; without --delete-tags, "
                             "the tags stay",
                             BYTES_ARG(exchange_actor(call->exchange)), BYTES_ARG(source),
                             exchange_limit_note(call->exchange, ACTION_DELETE, source));
            return false;
        }
    }
    return true;
}

/* Replace "hub/nginx" by "hub/library/nginx". */
static void expand_names(struct promotion_call *call)
{
    const struct promotion_request *request = &call->body.request;

    for (size_t i = 0; i < request->n_items + request->n_leaving; i++) {
        struct bytes whole = exchange_repository(call->exchange, request->items[i].source);

        if (!bytes_equal(whole, request->items[i].source)) {
            promotion_body_rename(&call->body, i, whole);
        }
    }
}

static enum error check_digests(const struct promotion_call *call, struct reason *why)
{
    const struct promotion_request *request = &call->body.request;
    struct catalog_txn txn;
    enum error error = OK;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    for (size_t i = 0; i < request->n_items + request->n_leaving && error == OK; i++) {
        const struct promotion_request_item *item = &request->items[i];

        if (item->root.algorithm != 0) {
            error = image_digest_check(call->exchange, &txn, item->source, &item->root, why);
        }
    }
    catalog_read_end(&txn);
    return error;
}

/* The refusals of a plan name the pipeline's stages and their repositories. */
static enum error check_pipeline(const struct promotion_call *call, struct reason *why)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    error = pipeline_check_visible(call->exchange, &txn, call->body.request.pipeline, why);
    catalog_read_end(&txn);
    return error;
}

/* All images from remotes have arrived. */
static void fetched(struct promotion_call *call)
{
    struct reason why = {""};
    enum error error = check_digests(call, &why);

    if (error != OK) {
        promotion_call_fail(call, error, &why);
    } else if (call->body.is_dry_run) {
        promotion_call_read(call, dry_run);
    } else {
        promotion_call_work(call, check_size, propose_create);
    }
}

static void create_body_cb(struct exchange *exchange, struct bytes text)
{
    struct promotion_call *call = promotion_call_make(exchange, CALL_CREATE);
    struct bytes dry_run;
    struct reason why = {""};
    enum error error = promotion_body_parse(text, &call->body, &why);

    if (error != OK) {
        promotion_call_fail(call, error, &why);
        return;
    }
    if (call->body.has_stage_list) {
        linked_call_begin_create(call);
    }
    expand_names(call);
    if (!may_request(call)) {
        promotion_call_end(call);
        return;
    }
    error = exchange_header(exchange, "Idempotency-Key").size > PROMOTION_KEY_MAX
                ? fail(&why, ERROR_INVALID, "Idempotency-Key is longer than %d bytes",
                       PROMOTION_KEY_MAX)
                : check_pipeline(call, &why);
    if (error != OK) {
        promotion_call_fail(call, error, &why);
        return;
    }
    call->deadline_ms = clock_monotonic_ms() + call->body.wait_ms;
    if (exchange_query(exchange, "dry_run", 0, &dry_run)) {
        call->body.is_dry_run = !bytes_equal_string(dry_run, "0");
    }
    promotion_call_fetch(call, fetched);
}

void promotion_post(struct exchange *exchange)
{
    exchange_read_body_fresh(exchange, API_BODY_MAX, create_body_cb);
}

/* --- showing ---------------------------------------------------------------------------------- */

void promotion_get(struct exchange *exchange)
{
    struct promotion_call *call;
    struct bytes watch, marker;
    uint64_t wait_s;

    if (exchange_query(exchange, "watch", 0, &watch) && !bytes_equal_string(watch, "0") &&
        exchange_method(exchange) == HTTP_GET_) {
        promotion_follow(exchange);
        return;
    }
    if (!query_seconds(exchange, "wait", PROMOTION_WAIT_MAX_MS / 1000, &wait_s)) {
        return;
    }
    call = promotion_call_make(exchange, CALL_GET);
    call->deadline_ms = clock_monotonic_ms() + wait_s * 1000;
    if (exchange_query(exchange, "marker", 0, &marker)) {
        snprintf(call->marker, sizeof call->marker, BYTES_FMT, BYTES_ARG(marker));
    }
    promotion_call_read(call, promotion_call_evaluate);
}
