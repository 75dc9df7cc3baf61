#include "node/api/promotion/promotion.h"

#include "base/error.h"
#include "node/api/operation.h"
#include "node/api/promotion/visible.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "promotion/evaluate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/view.h"

/* Only the gates, with a summary. */
static enum error promotion_explain(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct evaluation evaluation;
    struct promotion promotion;

    if (promotion_load(call->txn, call->name, &promotion) == OK) {
        if (promotion_is_visible(call->exchange, call->txn, &promotion)) {
            evaluate_stored(call->txn, &promotion, now_ms, &evaluation);
            call->answer =
                json_pack("{s:o, s:s, s:s, s:o, s:o, s:o}", "id", view_text(promotion.id), "state",
                          view_state(&promotion, &evaluation), "code", evaluation.code, "summary",
                          view_summary(&promotion, &evaluation), "plan_hash",
                          view_digest(&promotion.plan_hash), "gates",
                          view_gates_in_full(call->txn, &promotion, now_ms, &evaluation));
            promotion_hide_texts(call->exchange, call->txn, &promotion, call->answer);
        }
        promotion_release(&promotion);
    }
    return call->answer != NULL ? OK : fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
}

const struct route routes_promotion[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/pipelines", ACCESS_LOGIN, .view = pipeline_list),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/pipelines/{pipeline}", ACCESS_LOGIN,
              .view = pipeline_get),
    API_ROUTE(HTTP_PUT_, "/api/v1/pipelines/{pipeline}", ACCESS_ADMIN, .check = pipeline_check_name,
              .body = API_BODY_JSON, .body_max = PIPELINE_SIZE_MAX, .change = pipeline_put,
              .view = pipeline_put_view, .views_votes = true, .conflict_status = 412),
    API_ROUTE(HTTP_DELETE_, "/api/v1/pipelines/{pipeline}", ACCESS_ADMIN,
              .check = pipeline_check_name, .change = pipeline_delete),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/pipelines/{pipeline}/revisions", ACCESS_LOGIN,
              .view = pipeline_list_revisions),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/pipelines/{pipeline}/change", ACCESS_LOGIN,
              .view = policy_change_get),
    API_ROUTE(HTTP_POST_, "/api/v1/pipelines/{pipeline}/change", ACCESS_LOGIN,
              .check = policy_change_check_name, .body = API_BODY_JSON,
              .change = policy_change_post, .view = policy_change_post_view, .views_votes = true),
    ROUTE(HTTP_POST_, "/api/v1/promotions", ACCESS_LOGIN, promotion_post),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/promotions", ACCESS_LOGIN, .view = promotion_list),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/promotions/{id}", ACCESS_LOGIN, promotion_get),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/promotions/{id}/explain", ACCESS_LOGIN,
              .view = promotion_explain),
    ROUTE_WITH_DRY_RUN(HTTP_POST_, "/api/v1/promotions/{id}/approvals", ACCESS_APPROVE,
                       promotion_post_approval),
    ROUTE_WITH_DRY_RUN(HTTP_POST_, "/api/v1/promotions/{id}/overrides", ACCESS_APPROVE,
                       promotion_post_override),
    ROUTE_WITH_DRY_RUN(HTTP_POST_, "/api/v1/promotions/{id}/cancel", ACCESS_LOGIN,
                       promotion_post_cancel),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/promotions/{id}/receipt", ACCESS_LOGIN,
              .reads_first = true, .change = receipt_make_key, .view = receipt_get),
    API_ROUTE(HTTP_POST_, "/api/v1/imports", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .reads_first = true, .change = stage_import_post, .status = 201,
              .conflict_status = 412),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/environments/{stage}", ACCESS_LOGIN,
              .view = environment_get),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/environments/{stage}/history", ACCESS_LOGIN,
              .view = environment_history),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/environments/{stage}/lock", ACCESS_LOGIN,
              .view = environment_lock),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/diff", ACCESS_LOGIN, .view = environment_diff),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/digests/{digest}", ACCESS_LOGIN, .view = digest_get),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/audit/entries", ACCESS_AUDIT, .view = audit_get),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/activity", ACCESS_LOGIN, .view = activity_get),
    {0},
};
