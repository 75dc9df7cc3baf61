#include "promotion/lifecycle/awaited.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/lifecycle/create.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_AWAITED: id of an open promotion -> the hash of the plan that was last announced, as text.
 * promotion_save() removes the row when the promotion ends. */

bool awaited_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                    const struct evaluation *evaluation)
{
    char plan[DIGEST_TEXT_MAX];
    struct bytes announced;

    if (evaluation->result != EVALUATION_APPROVAL || replays_below(txn, LEVEL_7)) {
        return false;
    }
    /* An upgrade is no news about a promotion, and there is no webhook yet to hear any. */
    if (promotion->updated_ms < catalog_level_since(txn, LEVEL_7)) {
        return false;
    }
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (!gate_result_passes(gate->result) && !gate->is_for_people &&
            strcmp(gate->type, gate_kind_window.name) != 0) {
            return false;
        }
    }
    digest_format(&promotion->plan_hash, plan);
    return table_get(txn, TABLE_AWAITED, promotion->id, &announced) != OK ||
           !bytes_equal_string(announced, plan);
}

/* --- promotion.await: [id] -------------------------------------------------------------------- */

void command_promotion_await(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes promotion)
{
    command_begin(out, COMMAND_PROMOTION_AWAIT, id, actor);
    pack_array(out, 1);
    pack_string(out, promotion);
}

static bool is_open_to_people(const struct evaluation *evaluation, const struct gate *gate)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *outcome = &evaluation->gates[i];

        if (outcome->is_for_people && strcmp(outcome->id, gate->id) == 0) {
            return outcome->result == GATE_PENDING;
        }
    }
    return false;
}

/* Return the approvers of all gates, because they may approve in any order. */
static json_t *approvers_of(const struct command_context *context,
                            const struct promotion *promotion, const struct evaluation *evaluation)
{
    struct gate_input input = {context->txn, NULL, NULL, promotion, context->now_ms};
    json_t *approvers = json_array();
    struct pipeline *pipeline;
    struct reason why;

    /* The evaluation has just loaded it. */
    CHECK(policy_load(context->txn, promotion->pipeline, &pipeline, &why) == OK);
    input.stage = pipeline_stage(pipeline, promotion->to);
    for (size_t i = 0; i < input.stage->n_gates; i++) {
        input.gate = &input.stage->gates[i];
        if (is_open_to_people(evaluation, input.gate)) {
            approvals_name_awaited(&input, approvers);
        }
    }
    pipeline_release(pipeline);
    return approvers;
}

void apply_promotion_await(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct evaluation evaluation;
    struct promotion promotion;
    struct bytes id;

    unpack_array_of(body, 1);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    if (!body_check(body, outcome) || !apply_load_open(context, id, &promotion, outcome)) {
        return;
    }
    evaluate_stored(context->txn, &promotion, context->now_ms, &evaluation);
    if (awaited_is_due(context->txn, &promotion, &evaluation)) {
        json_t *details = apply_plan_details(&promotion);
        char plan[DIGEST_TEXT_MAX];

        digest_format(&promotion.plan_hash, plan);
        table_put(context->txn, TABLE_AWAITED, id, bytes_of_string(plan));
        json_object_set_new(details, "approvers", approvers_of(context, &promotion, &evaluation));
        audit_append(context, "promotion.awaiting-approval", promotion.pipeline, id, details);
    } else {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the approvers were already notified");
    }
    promotion_destroy(&promotion);
}
