#include "promotion/evaluation/evaluate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evaluation/commit_order.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/evaluation/merge.h"
#include "promotion/evaluation/overtaken_check.h"
#include "promotion/evaluation/release_check.h"
#include "promotion/evaluation/source_check.h"
#include "promotion/evaluation/storage.h"
#include "promotion/evaluation/webhook.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/holds/hold_check.h"
#include "promotion/holds/override.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/rollback_rest.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

static struct gate_outcome *add_outcome(struct evaluation *evaluation, const char *name)
{
    struct gate_outcome *outcome;

    CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
    outcome = &evaluation->gates[evaluation->n_gates++];
    *outcome = (struct gate_outcome){.type = name, .result = GATE_PASS, .code = ""};
    snprintf(outcome->id, sizeof outcome->id, "%s", name);
    return outcome;
}

/* Compare and set: each tag of the target must name the image that the plan expects. */
static void check_tags(struct catalog_txn *txn, const struct promotion *promotion,
                       struct evaluation *evaluation)
{
    struct gate_outcome *out = add_outcome(evaluation, "tags");
    char now[DIGEST_TEXT_MAX] = "absent", expected[DIGEST_TEXT_MAX] = "absent";
    size_t i, k, n = 0;

    for (i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (k = 0; k < item->n_tags; k++, n++) {
            const struct promotion_tag *tag = &item->tags[k];
            struct tag_record record = {};
            bool is_there = catalog_tag(txn, item->target, tag->name, &record) == OK;

            if (is_there ? digest_equal(&record.digest, &tag->expect)
                         : tag->expect.algorithm == 0) {
                continue;
            }
            if (is_there) {
                digest_format(&record.digest, now);
            }
            if (tag->expect.algorithm != 0) {
                digest_format(&tag->expect, expected);
            }
            out->result = GATE_FAIL;
            out->code = "TAG_MOVED";
            gate_is_about(out, promotion, item);
            snprintf(out->text, sizeof out->text, "%.*s:%.*s is %.19s now, not %.19s as planned",
                     BYTES_ARG(item->target), BYTES_ARG(tag->name), now, expected);
            snprintf(
                out->next, sizeof out->next,
                "look at what is there now, and ask for a new promotion if it is still wanted");
            evaluation->result = EVALUATION_MOVED;
            return;
        }
    }
    snprintf(out->text, sizeof out->text, "%zu %s as the plan expects", n,
             gate_words(txn, promotion, n, "tag is", "tags are"));
}

static void check_releases(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, uint64_t now_ms,
                           struct evaluation *evaluation)
{
    struct gate_outcome *out = &evaluation->gates[evaluation->n_gates];

    CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
    if (evaluation->result == EVALUATION_MOVED) {
        return;
    }
    if (release_check_fails(txn, promotion, out) ||
        overtaken_check_fails(txn, stage, promotion, now_ms, out)) {
        evaluation->n_gates++;
        evaluation->result = EVALUATION_MOVED;
    } else if (release_check_blocks(txn, stage, promotion, out)) {
        evaluation->n_gates++;
    }
}

/* If nobody can override a refusal, an old job leaves nothing behind that waits. */
static void check_history(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, uint64_t now_ms,
                          struct evaluation *evaluation)
{
    static const struct gate as_gate = {.id = HISTORY_CHECK};
    struct gate_outcome *out = &evaluation->gates[evaluation->n_gates];

    CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
    if (evaluation->result == EVALUATION_MOVED || !history_check(txn, stage, promotion, out)) {
        return;
    }
    evaluation->n_gates++;
    override_decide(txn, stage, &as_gate, promotion, now_ms, out);
    if (out->result == GATE_FAIL && stage->override.min == 0) {
        evaluation->result = EVALUATION_MOVED;
    }
}

/* The plan followed the rules of its time. This check finds changed rules, and version tags that
 * were set meanwhile. */
static void check_tag_rules(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, struct evaluation *evaluation)
{
    struct gate_outcome *out;
    const char *code = "";
    struct reason why = {""};

    if (stage_tags_check(txn, stage, promotion, &code, &why) == OK) {
        return;
    }
    out = add_outcome(evaluation, "tag-rules");
    out->result = GATE_FAIL;
    out->code = code;
    snprintf(out->text, sizeof out->text, "%s", why.text);
    snprintf(out->next, sizeof out->next,
             "cancel this, and ask for a new promotion with another tag");
}

static void check_attachments(struct catalog_txn *txn, const struct promotion *promotion,
                              uint64_t now_ms, struct evaluation *evaluation)
{
    struct attachment_merge merge;
    struct gate_outcome *out;
    struct reason why;

    if (!merge_find(txn, promotion, &merge)) {
        return;
    }
    out = add_outcome(evaluation, "attachments");
    out->result = GATE_PENDING;
    out->code = "ATTACHMENT_CONFLICT";
    evaluation->has_work = true;
    snprintf(out->text, sizeof out->text,
             "%.*s and %.*s each have attachments under %.*s that the other lacks",
             BYTES_ARG(merge.source), BYTES_ARG(merge.target), BYTES_ARG(merge.tag));
    snprintf(out->next, sizeof out->next, "%.*s", (int)sizeof out->next - 1,
             merge_admit(txn, promotion, &merge, now_ms, &why) == OK
                 ? "the leader merges them by itself, so that nothing is lost"
                 : why.text);
}

static void check_holds(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms,
                        struct evaluation *evaluation)
{
    CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
    evaluation->n_gates +=
        hold_check(txn, stage, promotion, now_ms, &evaluation->gates[evaluation->n_gates]);
}

/* The code of the first check that fails, else of the first that waits. If the plan changed, that
 * comes first, since the gates were decided for another plan. */
static const char *deciding_code(const struct evaluation *evaluation)
{
    const char *code = "";
    size_t i;

    for (i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (gate->result == GATE_FAIL) {
            return gate->code;
        }
        if (gate->result == GATE_PENDING && code[0] == '\0') {
            code = gate->code;
        }
        if (evaluation->result == EVALUATION_CHANGED && code[0] != '\0') {
            break;
        }
    }
    return code;
}

static void conclude(struct catalog_txn *txn, struct evaluation *evaluation)
{
    bool is_blocked = false, is_waiting = false, is_approval = false;
    size_t i;

    for (i = 0; i < evaluation->n_gates; i++) {
        struct gate_outcome *gate = &evaluation->gates[i];

        gate_finish(txn, gate);
        is_blocked = is_blocked || gate->result == GATE_FAIL;
        is_approval = is_approval || (gate->result == GATE_PENDING && gate->is_for_people);
        is_waiting = is_waiting || gate->result == GATE_PENDING;
    }
    evaluation->code = deciding_code(evaluation);
    if (evaluation->result == EVALUATION_READY) {
        evaluation->result = is_blocked    ? EVALUATION_BLOCKED
                             : is_approval ? EVALUATION_APPROVAL
                             : is_waiting  ? EVALUATION_WAITING
                                           : EVALUATION_READY;
    }
}

static void run_checks(struct catalog_txn *txn, const struct pipeline *pipeline,
                       const struct promotion *promotion, uint64_t now_ms,
                       struct evaluation *evaluation)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    size_t i;

    PRE(stage != NULL);
    check_tags(txn, promotion, evaluation);
    check_releases(txn, stage, promotion, now_ms, evaluation);
    check_history(txn, stage, promotion, now_ms, evaluation);
    check_tag_rules(txn, stage, promotion, evaluation);
    check_attachments(txn, promotion, now_ms, evaluation);
    storage_check(txn, promotion, add_outcome(evaluation, "replicated"));
    check_holds(txn, stage, promotion, now_ms, evaluation);
    CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
    evaluation->n_gates +=
        source_check(txn, stage, promotion, &evaluation->gates[evaluation->n_gates]);
    for (i = 0; i < stage->n_gates; i++) {
        if (!gate_applies(stage, &stage->gates[i], promotion)) {
            continue;
        }
        CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
        evaluation->asks_for_evidence |= gate_is_about_evidence(&stage->gates[i]);
        gate_decide(txn, stage, &stage->gates[i], promotion, now_ms,
                    &evaluation->gates[evaluation->n_gates]);
        override_decide(txn, stage, &stage->gates[i], promotion, now_ms,
                        &evaluation->gates[evaluation->n_gates++]);
    }
    evaluation->has_work =
        evaluation->has_work ||
        (promotion->id.size > 0 && webhook_wanted(txn, stage, promotion, now_ms, NULL, NULL));
}

static void plan_outcome(struct evaluation *evaluation, enum gate_result result, const char *code,
                         const char *text, const char *next)
{
    struct gate_outcome *out = add_outcome(evaluation, "plan");

    out->result = result;
    out->code = code;
    snprintf(out->text, sizeof out->text, "%s", text);
    snprintf(out->next, sizeof out->next, "%s", next);
}

/* What the checks found in walks that stopped short means nothing, and must not lead to a command
 * that apply would work on without a budget. */
static void end_budget(struct catalog_txn *txn, struct walk_budget outer,
                       struct evaluation *evaluation)
{
    struct reason why;

    if (walk_budget_end(txn, outer)) {
        return;
    }
    (void)walk_budget_fail(&why);
    *evaluation = (struct evaluation){.result = EVALUATION_READY, .code = ""};
    plan_outcome(evaluation, GATE_FAIL, "PLAN_IMPOSSIBLE", why.text,
                 "if a list shows this, use caisson why; otherwise split the promotion");
}

void evaluate_planned(struct catalog_txn *txn, const struct pipeline *pipeline,
                      const struct promotion *promotion, uint64_t now_ms, struct evaluation *out)
{
    const struct walk_budget outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);

    *out = (struct evaluation){.result = EVALUATION_READY, .code = ""};
    run_checks(txn, pipeline, promotion, now_ms, out);
    end_budget(txn, outer, out);
    conclude(txn, out);
}

/* The differences from the plan that people approved. change: from rollback_rest_find(). */
static void compare_plans(const struct promotion *now, const struct digest *plan_hash,
                          const struct digest *policy, const char *change, struct evaluation *out)
{
    if (digest_equal(&now->plan_hash, plan_hash)) {
        return;
    }
    out->result = EVALUATION_CHANGED;
    if (!digest_equal(&now->policy_revision, policy)) {
        plan_outcome(out, GATE_PENDING, "POLICY_CHANGED",
                     "the pipeline was changed after this was planned",
                     "it is planned again by itself; approvals have to be given again");
    } else if (out->has_new_items) {
        plan_outcome(out, GATE_PENDING, "RELEASE_CHANGED", change,
                     "the rollback is planned again by itself; approvals have to be given again");
    } else {
        plan_outcome(out, GATE_PENDING, "CLOSURE_CHANGED",
                     "something was attached to the image after this was planned",
                     "it is planned again by itself, with what came; approvals have to be given "
                     "again");
    }
}

/* A right that is only missing for lack of a confirmation may come back, so the promotion waits.
 * Otherwise the text has the remedy, too: only the text is kept when the promotion ends. */
static void lapse(struct catalog_txn *txn, const struct promotion *promotion,
                  struct evaluation *evaluation)
{
    struct gate_outcome *out = add_outcome(evaluation, "requester");

    if (catalog_account_persists(txn, promotion->requester, promotion->created_ms) &&
        catalog_external_is_lost(txn, promotion->requester)) {
        out->result = GATE_PENDING;
        out->code = "REQUESTER_UNCONFIRMED";
        snprintf(
            out->text, sizeof out->text,
            "the groups of %.*s, who asked for it, do not count while their directory is silent",
            BYTES_ARG(promotion->requester));
        snprintf(out->next, sizeof out->next,
                 "it goes on when the directory answers; or somebody else requests it again");
        return;
    }
    if (catalog_external_has_lapsed(txn, promotion->requester, promotion->created_ms)) {
        out->result = GATE_PENDING;
        out->code = "REQUESTER_UNCONFIRMED";
        snprintf(out->text, sizeof out->text,
                 "the access of %.*s, who asked for it, has lapsed without a confirmation",
                 BYTES_ARG(promotion->requester));
        snprintf(out->next, sizeof out->next,
                 "it goes on when they log in again; or somebody else requests it again");
        return;
    }
    out->result = GATE_FAIL;
    out->code = "REQUESTER_NOT_ELIGIBLE";
    snprintf(out->text, sizeof out->text,
             "%.*s, who asked for it, was removed or disabled, or lost the right to ask: somebody "
             "who has that right can request it again",
             BYTES_ARG(promotion->requester));
    snprintf(out->next, sizeof out->next, "this request is cancelled in a moment");
    evaluation->result = EVALUATION_LAPSED;
}

struct moment {
    struct catalog_txn *txn;
    uint64_t now_ms;
};

/* A promotion that only needs its new plan stored counts as ready. Otherwise the first one to get
 * that plan would win after a change of the pipeline. */
static bool is_ready(void *data, struct promotion *promotion)
{
    const struct moment *moment = data;
    struct evaluation *evaluation = memory_alloc(sizeof *evaluation);
    bool passes;

    evaluate_alone(moment->txn, promotion, moment->now_ms, evaluation);
    passes = evaluation->result == EVALUATION_READY || evaluation->result == EVALUATION_CHANGED;
    /* The first outcome says that the plan has changed. */
    for (size_t i = 1; i < evaluation->n_gates && evaluation->result == EVALUATION_CHANGED; i++) {
        passes = passes && gate_result_passes(evaluation->gates[i].result);
    }
    free(evaluation);
    return passes;
}

static void check_order(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms,
                        struct evaluation *evaluation)
{
    struct moment moment = {txn, now_ms};
    char first[PROMOTION_ID_SIZE + 1];
    enum promotion_kind kind;
    struct gate_outcome *out;

    if (!commit_order_find_first(txn, stage, promotion, is_ready, &moment, first)) {
        return;
    }
    out = add_outcome(evaluation, "order");
    gate_refuse(out, GATE_PENDING, "NOT_FIRST");
    if (!replays_below(txn, LEVEL_11) &&
        promotion_read_kind(txn, bytes_of_string(first), &kind) == OK && kind == KIND_ROLLBACK) {
        snprintf(out->text, sizeof out->text, "the rollback %s is ready too, and goes first",
                 first);
    } else {
        snprintf(
            out->text, sizeof out->text,
            "other promotions that set the same tag are ready too, and promotion %s goes first",
            first);
    }
    snprintf(out->next, sizeof out->next,
             "wait a moment; if that promotion does not commit, see caisson why %s", first);
    evaluation->result = EVALUATION_WAITING;
    evaluation->code = out->code;
    evaluation->gives_way = true;
}

/* Returns false if the promotion is a rollback that has nothing left to do. */
static bool follow_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                           struct promotion *promotion, struct reason *change,
                           struct evaluation *evaluation)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    enum rollback_rest rest = stage != NULL ? rollback_rest_find(txn, stage, promotion, change)
                                            : ROLLBACK_REST_ALL;
    struct gate_outcome *out;

    evaluation->has_new_items = rest == ROLLBACK_REST_CHANGED;
    if (rest != ROLLBACK_REST_NONE) {
        return true;
    }
    out = add_outcome(evaluation, "releases");
    gate_refuse(out, GATE_FAIL, "RELEASE_CHANGED");
    snprintf(out->text, sizeof out->text, "this rollback is no longer needed, because %s",
             change->text);
    snprintf(out->next, sizeof out->next, "see what the stage has now with caisson stage show %s",
             stage->name);
    evaluation->result = EVALUATION_MOVED;
    return false;
}

static void evaluate(struct catalog_txn *txn, struct promotion *promotion, uint64_t now_ms,
                     bool is_alone, struct evaluation *out)
{
    struct digest plan_hash = promotion->plan_hash, policy = promotion->policy_revision;
    struct pipeline *pipeline = NULL;
    struct reason why = {""}, change = {""};
    enum error error;
    struct walk_budget outer;

    *out = (struct evaluation){.result = EVALUATION_READY, .code = ""};
    if (promotion->state != PROMOTION_OPEN) {
        out->result = EVALUATION_CLOSED;
        return;
    }
    if (promotion_has_lapsed(txn, promotion)) {
        lapse(txn, promotion, out);
        conclude(txn, out);
        return;
    }
    error = policy_load(txn, promotion->pipeline, &pipeline, &why);
    if (error == OK && !follow_changes(txn, pipeline, promotion, &change, out)) {
        conclude(txn, out);
        pipeline_release(pipeline);
        return;
    }
    outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);
    if (error == OK) {
        error = plan_again(txn, pipeline, promotion, &why);
    }
    if (error != OK) {
        plan_outcome(out, GATE_FAIL, "PLAN_IMPOSSIBLE", why.text,
                     "put it right, or cancel this promotion");
    } else {
        compare_plans(promotion, &plan_hash, &policy, change.text, out);
        run_checks(txn, pipeline, promotion, now_ms, out);
    }
    end_budget(txn, outer, out);
    conclude(txn, out);
    storage_conclude(txn, promotion, out);
    if (out->result == EVALUATION_READY && !is_alone) {
        check_order(txn, pipeline_stage(pipeline, promotion->to), promotion, now_ms, out);
    }
    pipeline_release(pipeline);
}

void evaluate_stored(struct catalog_txn *txn, struct promotion *promotion, uint64_t now_ms,
                     struct evaluation *out)
{
    evaluate(txn, promotion, now_ms, false, out);
}

void evaluate_alone(struct catalog_txn *txn, struct promotion *promotion, uint64_t now_ms,
                    struct evaluation *out)
{
    evaluate(txn, promotion, now_ms, true, out);
}

bool evaluation_is_due(const struct evaluation *evaluation)
{
    return evaluation->result == EVALUATION_READY || evaluation->result == EVALUATION_CHANGED ||
           evaluation->result == EVALUATION_MOVED || evaluation->result == EVALUATION_LAPSED ||
           evaluation->reservation != RESERVATION_KEEP || evaluation->is_unconfirmed;
}
