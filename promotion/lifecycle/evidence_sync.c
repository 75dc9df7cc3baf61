#include "promotion/lifecycle/evidence_sync.h"

#include "base/memory.h"
#include "base/pack.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_route.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/dependencies.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/record/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/level.h"

#include <stdio.h>
#include <stdlib.h>

/* The next sync for a promotion. The request borrows from the other members. */
struct search {
    struct pipeline *pipeline;
    struct evidence_route *routes; /* One for each item of the promotion. */
    size_t n_routes;
    struct promotion_request request;
    char reason[PROMOTION_ID_SIZE + 32];
};

static void search_release(struct search *search)
{
    free(search->request.items);
    free(search->routes);
    pipeline_release(search->pipeline);
}

static bool waits_for_evidence(struct catalog_txn *txn, const struct promotion *promotion,
                               const struct evaluation *evaluation)
{
    return evaluation->lacks_evidence &&
           (evaluation->result == EVALUATION_BLOCKED || evaluation->result == EVALUATION_APPROVAL ||
            evaluation->result == EVALUATION_WAITING) &&
           promotion_has_rules_of(txn, promotion, LEVEL_12);
}

/* One sync takes all images, so that a release set needs one approval in each stage. */
static bool request_hop(struct catalog_txn *txn, struct search *search, size_t into)
{
    struct promotion_request *request = &search->request;
    struct promotion plan;
    struct reason why;
    bool is_possible;

    request->n_items = 0;
    for (size_t i = 0; i < search->n_routes; i++) {
        const struct evidence_route *route = &search->routes[i];

        if (into + 1 < route->n_stops && evidence_route_hop(txn, route, into).state == HOP_DUE) {
            request->to = bytes_of_string(route->stops[into].stage->name);
            request->items[request->n_items++] = (struct promotion_request_item){
                .source = bytes_of_string(route->stops[into + 1].repository), .root = route->root};
        }
    }
    if (request->n_items == 0) {
        return false;
    }
    /* Together they may exceed a limit, and the leader would then propose them for ever. */
    promotion_init(&plan, request->n_items);
    is_possible = plan_make(txn, search->pipeline, request, &plan, &why) == OK;
    promotion_destroy(&plan);
    return is_possible;
}

/* Returns false if no sync is due. Call search_release() in any case. The earliest stage goes
 * first, so that one sync into a later stage can take everything. */
static bool search_sync(struct catalog_txn *txn, const struct promotion *promotion,
                        const struct evaluation *evaluation, struct search *out)
{
    const struct stage *source;

    *out = (struct search){.request = {.pipeline = promotion->pipeline, .kind = KIND_SYNC}};
    if (!waits_for_evidence(txn, promotion, evaluation) ||
        policy_load(txn, promotion->pipeline, &out->pipeline, NULL) != OK) {
        return false;
    }
    source = pipeline_stage(out->pipeline, promotion->from);
    if (source == NULL || source->from == NULL || promotion->n_items == 0) {
        return false;
    }
    out->n_routes = promotion->n_items;
    out->routes = memory_alloc_array(out->n_routes, sizeof *out->routes);
    out->request.items = memory_alloc_array(out->n_routes, sizeof *out->request.items);
    for (size_t i = 0; i < out->n_routes; i++) {
        evidence_route_find(out->pipeline, promotion, &promotion->items[i], &out->routes[i]);
    }
    for (size_t into = out->pipeline->n_stages; into-- > 0;) {
        if (request_hop(txn, out, into)) {
            return true;
        }
    }
    return false;
}

bool evidence_sync_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                          const struct evaluation *evaluation, struct dependencies *dependencies)
{
    const struct walk_budget outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);
    struct search search;
    bool is_due = search_sync(txn, promotion, evaluation, &search);

    for (size_t i = 0; i < search.n_routes; i++) {
        for (size_t k = 1; k < search.routes[i].n_stops; k++) {
            dependencies_add_repository(dependencies,
                                        bytes_of_string(search.routes[i].stops[k].repository));
        }
    }
    search_release(&search);
    return walk_budget_end(txn, outer) && is_due;
}

/* --- promotion.sync-evidence: [id of the promotion, id for the sync] -------------------------- */

void command_promotion_sync_evidence(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, struct bytes promotion, struct bytes sync)
{
    command_begin(out, COMMAND_PROMOTION_SYNC_EVIDENCE, id, actor);
    pack_array(out, 2);
    pack_string(out, promotion);
    pack_string(out, sync);
}

/* It gets the requester of the promotion, who thus cannot approve evidence for their own request
 * where a gate forbids that. */
static void open_sync(const struct command_context *context, const struct promotion *promotion,
                      struct search *search, struct bytes id, struct outcome *outcome)
{
    struct reason why = {""};
    struct promotion sync;
    enum error error;

    snprintf(search->reason, sizeof search->reason, "evidence for " BYTES_FMT,
             BYTES_ARG(promotion->id));
    search->request.reason = bytes_of_string(search->reason);
    promotion_init(&sync, search->request.n_items);
    sync.id = id;
    sync.key = BYTES_LITERAL("");
    sync.requester = promotion->requester;
    sync.origin = promotion->origin;
    error = apply_open(context, search->pipeline, &search->request, &sync, &why);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
    }
    promotion_destroy(&sync);
}

void apply_promotion_sync_evidence(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome)
{
    struct evaluation evaluation;
    struct promotion promotion;
    enum promotion_kind kind;
    struct search search;
    struct bytes id, sync;

    unpack_array_of(body, 2);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    sync = unpack_string(body, PROMOTION_ID_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (sync.size != PROMOTION_ID_SIZE || bytes_find(sync, 0) >= 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.sync-evidence: malformed command");
        return;
    }
    if (promotion_read_kind(context->txn, sync, &kind) == OK) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "this promotion id is already in use");
        return;
    }
    if (!apply_load_open(context, id, &promotion, outcome)) {
        return;
    }
    evaluate_stored(context->txn, &promotion, context->now_ms, &evaluation);
    if (search_sync(context->txn, &promotion, &evaluation, &search)) {
        open_sync(context, &promotion, &search, sync, outcome);
    } else {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "no earlier stage has new attachments");
    }
    search_release(&search);
    promotion_destroy(&promotion);
}
