#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/gates/approvals.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "promotion/record/rejections.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"

/* People's decisions about an open promotion. An approval leaves it open: the gates decide whether
 * there are enough. One rejection or a cancellation ends it. Users without the right to decide are
 * refused; the audit trail records refused approvals and rejections.
 *
 * promotion.approve: [id, approve or reject, comment, plan hash]. promotion.cancel: [id,
 * reason].
 *
 * Both must write nothing before they fail, because promotion/lifecycle/linked_decide.c continues
 * after a failure. */

struct decision {
    const struct command_context *context;
    struct promotion *promotion;
    bool is_approval;
    struct bytes comment;
    struct digest plan_hash;
    struct outcome *outcome;
};

static json_t *decision_details(const struct decision *decision, const char *text)
{
    char plan[DIGEST_TEXT_MAX];
    json_t *comment = json_stringn((const char *)decision->comment.data, decision->comment.size);

    digest_format(&decision->plan_hash, plan);
    return json_pack("{s:s, s:o, s:s}", "plan_hash", plan, "comment",
                     comment != NULL ? comment : json_null(), "text", text);
}

/* One decision per account and plan: a later one replaces the earlier. */
static struct approval *approval_slot(struct promotion *promotion, struct bytes actor,
                                      const struct digest *plan_hash)
{
    size_t i;

    for (i = 0; i < promotion->n_approvals; i++) {
        struct approval *approval = &promotion->approvals[i];

        if (bytes_equal(approval->actor, actor) && digest_equal(&approval->plan_hash, plan_hash)) {
            return approval;
        }
    }
    /* promotion_load() leaves room for one more. */
    return promotion->n_approvals < APPROVALS_MAX ? &promotion->approvals[promotion->n_approvals++]
                                                  : NULL;
}

static void accept(const struct decision *decision)
{
    const struct command_context *context = decision->context;
    struct promotion *promotion = decision->promotion;
    struct approval *slot;

    PRE(promotion->state == PROMOTION_OPEN);
    slot = approval_slot(promotion, context->actor, &decision->plan_hash);
    if (slot == NULL) {
        (void)outcome_fail(
            decision->outcome, ERROR_TOO_LARGE,
            "this promotion has reached the limit of %d decisions: request a new promotion",
            APPROVALS_MAX);
        return;
    }
    *slot = (struct approval){.actor = context->actor,
                              .comment = decision->comment,
                              .is_approval = decision->is_approval,
                              .plan_hash = decision->plan_hash,
                              .time_ms = context->stamp_ms};
    promotion->updated_ms = context->stamp_ms;
    if (!decision->is_approval) {
        promotion->state = PROMOTION_REJECTED;
        promotion->code = BYTES_LITERAL("REJECTED");
        promotion->text = decision->comment;
        rejections_store(context->txn, promotion);
    }
    promotion_save(context->txn, promotion);
    audit_append(context, decision->is_approval ? "promotion.approved" : "promotion.rejected",
                 promotion->pipeline, promotion->id, decision_details(decision, ""));
    apply_answer(decision->outcome, promotion->id, OK, "", "", false);
}

static void decide(const struct decision *decision)
{
    const struct command_context *context = decision->context;
    struct promotion *promotion = decision->promotion;
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct reason why = {""};
    enum error error = policy_load(context->txn, promotion->pipeline, &pipeline, &why);

    if (error != OK) {
        (void)outcome_fail(decision->outcome, error, "%s", why.text);
        return;
    }
    stage = pipeline_stage(pipeline, promotion->to);
    if (stage == NULL) {
        (void)outcome_fail(decision->outcome, ERROR_CONFLICT,
                           "stage %.*s is no longer in the pipeline: cancel the promotion",
                           BYTES_ARG(promotion->to));
    } else if (gates_check_approver(context->txn, stage, promotion, context->actor,
                                    decision->is_approval, &why) != OK) {
        audit_append(context, "promotion.decision-refused", promotion->pipeline, promotion->id,
                     decision_details(decision, why.text));
        apply_answer(decision->outcome, promotion->id, ERROR_NOT_ELIGIBLE, "NOT_ELIGIBLE", why.text,
                     false);
    } else {
        accept(decision);
    }
    pipeline_release(pipeline);
}

void apply_promotion_decide(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct promotion promotion;
    struct decision decision = {.context = context, .promotion = &promotion, .outcome = outcome};
    struct bytes id;

    unpack_array_of(body, 4);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    decision.is_approval = unpack_bool(body);
    decision.comment = unpack_string(body, PROMOTION_TEXT_MAX);
    unpack_digest(body, &decision.plan_hash);
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.approve: malformed command");
        return;
    }
    if (apply_load_plan(context, id, &decision.plan_hash, &promotion, outcome)) {
        decide(&decision);
        promotion_release(&promotion);
    }
}

void apply_promotion_cancel(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct promotion promotion;
    struct bytes id, reason;

    unpack_array_of(body, 2);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    reason = unpack_string(body, PROMOTION_TEXT_MAX);
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.cancel: malformed command");
        return;
    }
    if (!apply_load_open(context, id, &promotion, outcome)) {
        return;
    }
    if (bytes_equal(context->actor, promotion.requester) ||
        gates_may_approve(context->txn, &promotion, context->actor, context->stamp_ms)) {
        apply_cancel(context, &promotion, reason);
        apply_answer(outcome, promotion.id, OK, "", "", false);
    } else {
        (void)outcome_fail(outcome, ERROR_NOT_ELIGIBLE,
                           "%.*s cannot cancel this promotion: only its requester and users with "
                           "the approve permission on the target can",
                           BYTES_ARG(context->actor));
    }
    promotion_release(&promotion);
}
