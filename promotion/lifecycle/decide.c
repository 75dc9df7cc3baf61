#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/gates/approvals.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "promotion/record/refusal.h"
#include "promotion/record/rejections.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"

/* People's decisions about an open promotion. An approval leaves it open: the gates decide whether
 * there are enough. One rejection or a cancellation ends it. Users without the right to decide are
 * refused; the audit trail records refused approvals and rejections. From LEVEL_10 on, a
 * rejection also ends identical promotions, and a repeated decision succeeds without a change.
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

/* One decision per account and plan: a later one replaces the earlier. NULL: there is none. */
static struct approval *find_earlier(const struct decision *decision)
{
    for (size_t i = 0; i < decision->promotion->n_approvals; i++) {
        struct approval *approval = &decision->promotion->approvals[i];

        if (bytes_equal(approval->actor, decision->context->actor) &&
            digest_equal(&approval->plan_hash, &decision->plan_hash)) {
            return approval;
        }
    }
    return NULL;
}

/* A promotion that has no room for the decision is rejected all the same. */
static void record(const struct decision *decision)
{
    const struct command_context *context = decision->context;
    struct promotion *promotion = decision->promotion;
    struct approval *slot = find_earlier(decision);

    PRE(promotion->state == PROMOTION_OPEN);
    if (slot == NULL && promotion->n_approvals < APPROVALS_MAX) {
        /* promotion_load() leaves room for one more. */
        slot = &promotion->approvals[promotion->n_approvals++];
    }
    if (slot != NULL) {
        *slot = (struct approval){.actor = context->actor,
                                  .comment = decision->comment,
                                  .is_approval = decision->is_approval,
                                  .plan_hash = decision->plan_hash,
                                  .time_ms = context->stamp_ms};
    }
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
}

/* The same release must not arrive through a second request. All open promotions are searched,
 * since repetition_load_identical() can miss one. They have the same targets as the rejected one,
 * so the actor may reject them too. */
static void reject_identical(const struct decision *rejection)
{
    const struct promotion *rejected = rejection->promotion;
    struct catalog_txn *txn = rejection->context->txn;
    struct decision decision = *rejection;
    struct promotion other;
    struct buffer ids; /* The list must not change while it is read. */
    struct bytes id;

    buffer_init(&ids, SIZE_MAX / 8);
    OPEN_PROMOTION_FOR_EACH (id, txn) {
        if (promotion_leads_to(txn, id, rejected->pipeline, rejected->to)) {
            buffer_append(&ids, id);
        }
    }
    decision.promotion = &other;
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        CHECK(promotion_load(txn, bytes_of(ids.data + at, PROMOTION_ID_SIZE), &other) == OK);
        if (promotions_are_identical(rejected, &other)) {
            decision.plan_hash = other.plan_hash;
            record(&decision);
        }
        promotion_destroy(&other);
    }
    buffer_release(&ids);
}

static void accept(const struct decision *decision, const struct stage *stage)
{
    const struct command_context *context = decision->context;
    const struct promotion *promotion = decision->promotion;
    const struct approval *earlier = find_earlier(decision);
    bool knows_repeats = !replays_below(context->txn, LEVEL_10);
    bool is_repeat =
        knows_repeats && earlier != NULL && decision->is_approval &&
        bytes_equal(earlier->comment, decision->comment) &&
        !approvals_want_renewal(context->txn, stage, promotion, earlier, context->now_ms);

    if (earlier == NULL && promotion->n_approvals == APPROVALS_MAX) {
        (void)outcome_fail(
            decision->outcome, ERROR_TOO_LARGE,
            "this promotion has reached the limit of %d decisions: request a new promotion",
            APPROVALS_MAX);
        return;
    }
    if (!is_repeat) {
        record(decision);
    }
    if (knows_repeats && !decision->is_approval) {
        reject_identical(decision);
    }
    apply_answer(decision->outcome, promotion->id, OK, "", "", is_repeat);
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
        if (!refusal_is_recorded(context->txn, promotion, REFUSED_DECISION, context->actor,
                                 why.text)) {
            audit_append(context, REFUSED_DECISION, promotion->pipeline, promotion->id,
                         decision_details(decision, why.text));
        }
        apply_answer(decision->outcome, promotion->id, ERROR_NOT_ELIGIBLE, "NOT_ELIGIBLE", why.text,
                     false);
    } else {
        accept(decision, stage);
    }
    pipeline_release(pipeline);
}

/* Loads the promotion if it has ended in this state, so that the command may be a repetition. */
static bool load_ended(const struct command_context *context, struct bytes id,
                       enum promotion_state state, struct promotion *out)
{
    if (replays_below(context->txn, LEVEL_10) || promotion_load(context->txn, id, out) != OK) {
        return false;
    }
    if (out->state == state) {
        return true;
    }
    promotion_destroy(out);
    return false;
}

/* Has the promotion ended as the actor decided before, and with that plan? */
static bool is_fulfilled(const struct decision *decision, struct bytes id)
{
    const struct approval *earlier;
    bool is_so;

    if (!load_ended(decision->context, id,
                    decision->is_approval ? PROMOTION_COMMITTED : PROMOTION_REJECTED,
                    decision->promotion)) {
        return false;
    }
    earlier = find_earlier(decision);
    is_so = earlier != NULL && earlier->is_approval == decision->is_approval &&
            digest_equal(&decision->plan_hash, &decision->promotion->plan_hash);
    promotion_destroy(decision->promotion);
    return is_so;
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
    if (is_fulfilled(&decision, id)) {
        apply_answer(outcome, id, OK, "", "", true);
    } else if (apply_load_plan(context, id, &decision.plan_hash, &promotion, outcome)) {
        decide(&decision);
        promotion_destroy(&promotion);
    }
}

void apply_promotion_cancel(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct promotion promotion;
    struct bytes id, reason;
    bool is_repeat;

    unpack_array_of(body, 2);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    reason = unpack_string(body, PROMOTION_TEXT_MAX);
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.cancel: malformed command");
        return;
    }
    is_repeat = load_ended(context, id, PROMOTION_CANCELLED, &promotion);
    if (!is_repeat && !apply_load_open(context, id, &promotion, outcome)) {
        return;
    }
    if (bytes_equal(context->actor, promotion.requester) ||
        gates_may_approve(context->txn, &promotion, context->actor, context->stamp_ms)) {
        if (!is_repeat) {
            apply_cancel(context, &promotion, reason);
        }
        apply_answer(outcome, promotion.id, OK, "", "", is_repeat);
    } else {
        (void)outcome_fail(outcome, ERROR_NOT_ELIGIBLE,
                           "%.*s cannot cancel this promotion: only its requester and users with "
                           "the approve permission on the target can",
                           BYTES_ARG(context->actor));
    }
    promotion_destroy(&promotion);
}
