#include "node/api/promotion/pipeline_trial.h"

#include "base/json.h"
#include "node/api/operation.h"
#include "node/api/promotion/excerpts.h"
#include "node/api/promotion/visible.h"
#include "node/core/log_time.h"
#include "promotion/changes/stage_rename.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"

#include <string.h>

/* An approval counts only for the plan that it was given for. */
static size_t count_approvals(const struct promotion *promotion, const struct digest *plan_hash)
{
    size_t n = 0;

    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];

        n += approval->is_approval && digest_equal(&approval->plan_hash, plan_hash);
    }
    return n;
}

/* The id of the gate that the evaluation has its code from; NULL: none. */
static const char *deciding_gate(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates && evaluation->code[0] != '\0'; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (!gate_result_passes(gate->result) && strcmp(gate->code, evaluation->code) == 0) {
            return gate->id;
        }
    }
    return NULL;
}

static json_t *first_image(const struct promotion *promotion)
{
    const struct promotion_item *item = &promotion->items[0];

    return item->n_tags > 0 ? json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(item->target),
                                           BYTES_ARG(item->tags[0].name))
                            : json_of_text(item->target);
}

/* Evaluates an open promotion with both the current and the proposed document. */
static json_t *trial_json(struct api_call *call, const struct pipeline *proposed,
                          struct promotion *promotion)
{
    struct evaluation now, then = {.result = EVALUATION_BLOCKED, .code = "PLAN_IMPOSSIBLE"};
    json_t *image = first_image(promotion);
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct reason why = {""};
    size_t n_approvals;

    evaluate_stored(call->txn, promotion, now_ms, &now);
    n_approvals = count_approvals(promotion, &promotion->plan_hash);
    if (digest_equal(&promotion->policy_revision, &proposed->revision) ||
        now.result == EVALUATION_LAPSED) {
        then = now;
        n_approvals = 0;
    } else if (plan_again(call->txn, proposed, promotion, &why) == OK) {
        evaluate_planned(call->txn, proposed, promotion, now_ms, &then);
    }
    return json_pack("{s:o, s:o, s:o, s:I, s:s, s:s, s:s, s:s*, s:I}", "id",
                     json_of_text(promotion->id), "to", json_of_text(promotion->to), "image", image,
                     "images", (json_int_t)promotion_size(promotion), "now",
                     view_evaluation_result(&now), "then", view_evaluation_result(&then), "code",
                     then.code, "gate", deciding_gate(&then), "lost_approvals",
                     (json_int_t)n_approvals);
}

json_t *pipeline_trial(struct api_call *call, struct pipeline *proposed)
{
    json_t *open = json_array();
    struct pipeline *before = stage_rename_undo(call->txn, proposed);
    struct promotion promotion;
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, call->txn) {
        if (promotion_load(call->txn, id, &promotion) != OK) {
            continue;
        }
        if (bytes_equal_string(promotion.pipeline, proposed->name) &&
            promotion_is_visible(call->exchange, call->txn, &promotion)) {
            json_array_append_new(open, trial_json(call, proposed, &promotion));
        }
        promotion_destroy(&promotion);
    }
    excerpts_prepare_trial(call, proposed);
    pipeline_release(before);
    return open;
}
