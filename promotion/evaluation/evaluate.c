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
#include "promotion/releases/migrations/rollback_rest.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/level.h"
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
            gate_fail(out, "TAG_MOVED",
                      MESSAGE(!is_there                    ? SAY_TAG_DELETED
                              : tag->expect.algorithm == 0 ? SAY_TAG_CREATED
                                                           : SAY_TAG_MOVED,
                              item->target, tag->name, &record.digest, &tag->expect),
                      MESSAGE(FIX_TAG_MOVED));
            gate_is_about(out, promotion, item);
            evaluation->result = EVALUATION_MOVED;
            return;
        }
    }
    gate_say(out, MESSAGE(SAY_TAGS_UNCHANGED, n));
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
    if (release_check_fails(txn, stage, promotion, out) ||
        overtaken_check_fails(txn, stage, promotion, now_ms, out)) {
        evaluation->n_gates++;
        evaluation->result = EVALUATION_MOVED;
    } else if (release_check_blocks(txn, stage, promotion, out)) {
        evaluation->n_gates++;
    }
}

/* If nobody can override a refusal, an old job leaves nothing behind that waits. Neither does a
 * request that has lost its tag to another one while it waited. */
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
    if (out->result == GATE_FAIL && (stage->override.min == 0 || (catalog_level(txn) >= LEVEL_12 &&
                                                                  evaluation->has_new_items))) {
        evaluation->result = EVALUATION_MOVED;
    }
}

/* The plan followed the rules of its time. This check finds changed rules, and version tags that
 * were set meanwhile. */
static void check_tag_rules(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, struct evaluation *evaluation)
{
    const char *code = "";
    struct reason why = {""};

    if (stage_tags_check(txn, stage, promotion, &code, &why) == OK) {
        return;
    }
    gate_fail(add_outcome(evaluation, "tag-rules"), code, MESSAGE(SAY_ERROR, why.text),
              MESSAGE(FIX_OTHER_TAG));
}

static void check_attachments(struct catalog_txn *txn, const struct promotion *promotion,
                              uint64_t now_ms, struct evaluation *evaluation)
{
    struct attachment_merge merge;
    struct reason why;

    if (plan_count_unread(promotion) > 0) {
        gate_wait(add_outcome(evaluation, "attachments"), "ATTACHMENT_UNREAD",
                  MESSAGE(SAY_ATTACHMENTS_UNREAD), MESSAGE(FIX_WAIT_A_MOMENT));
        return;
    }
    if (!merge_find(txn, promotion, &merge)) {
        return;
    }
    evaluation->has_work = true;
    gate_wait(add_outcome(evaluation, "attachments"), "ATTACHMENT_CONFLICT",
              MESSAGE(SAY_ATTACHMENTS_DIFFER, merge.source, merge.target, merge.tag),
              merge_admit(txn, promotion, &merge, now_ms, &why) == OK
                  ? MESSAGE(FIX_MERGED_AUTOMATICALLY)
                  : MESSAGE(SAY_ERROR, why.text));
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

static void conclude(struct evaluation *evaluation)
{
    bool is_blocked = false, is_waiting = false, is_approval = false;
    size_t i;

    for (i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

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

/* A gate about evidence waits only for the registry's own work. But a gate "any" may wait for
 * another part while its evidence is missing. */
static bool lacks_evidence(const struct gate *gate, const struct gate_outcome *outcome)
{
    return gate_is_about_evidence(gate) &&
           (outcome->result == GATE_FAIL || (outcome->result == GATE_PENDING && gate->n_parts > 0));
}

/* The checks that every stage has. */
static void run_own_checks(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, uint64_t now_ms,
                           struct evaluation *evaluation)
{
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
}

static void run_checks(struct catalog_txn *txn, const struct pipeline *pipeline,
                       const struct promotion *promotion, uint64_t now_ms,
                       struct evaluation *evaluation)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);

    run_own_checks(txn, stage, promotion, now_ms, evaluation);
    for (size_t i = 0; i < stage->n_gates; i++) {
        if (!gate_applies(txn, stage, &stage->gates[i], promotion)) {
            continue;
        }
        CHECK(evaluation->n_gates < EVALUATION_GATES_MAX);
        evaluation->asks_for_evidence |= gate_is_about_evidence(&stage->gates[i]);
        gate_decide(txn, stage, &stage->gates[i], promotion, now_ms,
                    &evaluation->gates[evaluation->n_gates]);
        override_decide(txn, stage, &stage->gates[i], promotion, now_ms,
                        &evaluation->gates[evaluation->n_gates]);
        evaluation->lacks_evidence |=
            lacks_evidence(&stage->gates[i], &evaluation->gates[evaluation->n_gates++]);
    }
    evaluation->has_work =
        evaluation->has_work ||
        (promotion->id.size > 0 && webhook_wanted(txn, stage, promotion, now_ms, NULL, NULL));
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
    gate_fail(add_outcome(evaluation, "plan"), "PLAN_IMPOSSIBLE", MESSAGE(SAY_ERROR, why.text),
              MESSAGE(FIX_PLAN_TOO_LARGE));
}

void evaluate_planned(struct catalog_txn *txn, const struct pipeline *pipeline,
                      const struct promotion *promotion, uint64_t now_ms, struct evaluation *out)
{
    const struct walk_budget outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);

    *out = (struct evaluation){.result = EVALUATION_READY, .code = ""};
    run_checks(txn, pipeline, promotion, now_ms, out);
    end_budget(txn, outer, out);
    conclude(out);
}

void evaluate_without_gates(struct catalog_txn *txn, const struct pipeline *pipeline,
                            const struct promotion *promotion, uint64_t now_ms,
                            struct evaluation *out)
{
    const struct walk_budget outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);

    *out = (struct evaluation){.result = EVALUATION_READY, .code = ""};
    run_own_checks(txn, pipeline_stage(pipeline, promotion->to), promotion, now_ms, out);
    end_budget(txn, outer, out);
    conclude(out);
}

/* The differences from the plan that people approved. change: why the items of a rollback differ
 * below LEVEL_12. */
static void compare_plans(const struct promotion *now, const struct digest *plan_hash,
                          const struct digest *policy, const char *change, struct evaluation *out)
{
    if (digest_equal(&now->plan_hash, plan_hash)) {
        return;
    }
    out->result = EVALUATION_CHANGED;
    if (!digest_equal(&now->policy_revision, policy)) {
        gate_wait(add_outcome(out, "plan"), "POLICY_CHANGED", MESSAGE(SAY_PIPELINE_CHANGED),
                  MESSAGE(FIX_PLANNED_AGAIN));
    } else if (out->has_new_items) {
        gate_wait(add_outcome(out, "plan"), "RELEASE_CHANGED",
                  now->has_new_items ? MESSAGE(SAY_RELEASES_CHANGED) : MESSAGE(SAY_QUOTE, change),
                  MESSAGE(promotion_is(now, KIND_ROLLBACK) ? FIX_ROLLBACK_PLANNED_AGAIN
                                                           : FIX_PLANNED_AGAIN));
    } else {
        gate_wait(add_outcome(out, "plan"), "CLOSURE_CHANGED", MESSAGE(SAY_ATTACHMENTS_CHANGED),
                  MESSAGE(FIX_PLANNED_WITH_ATTACHMENTS));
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
        gate_wait(out, "REQUESTER_UNCONFIRMED", MESSAGE(SAY_DIRECTORY_SILENT, promotion->requester),
                  MESSAGE(FIX_DIRECTORY_SILENT));
        return;
    }
    if (catalog_external_has_lapsed(txn, promotion->requester, promotion->created_ms)) {
        gate_wait(out, "REQUESTER_UNCONFIRMED", MESSAGE(SAY_REQUESTER_LAPSED, promotion->requester),
                  MESSAGE(FIX_REQUESTER_LAPSED));
        return;
    }
    gate_fail(out, "REQUESTER_NOT_ELIGIBLE", MESSAGE(SAY_REQUESTER_REMOVED, promotion->requester),
              MESSAGE(FIX_CANCELLED));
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
    bool is_rollback;

    if (!commit_order_find_first(txn, stage, promotion, is_ready, &moment, first)) {
        return;
    }
    out = add_outcome(evaluation, "order");
    is_rollback = !replays_below(txn, LEVEL_11) &&
                  promotion_read_kind(txn, bytes_of_string(first), &kind) == OK &&
                  kind == KIND_ROLLBACK;
    gate_wait(out, "NOT_FIRST",
              MESSAGE(is_rollback ? SAY_ROLLBACK_FIRST : SAY_PROMOTION_FIRST, first),
              MESSAGE(FIX_WAIT_FOR_FIRST, first));
    evaluation->result = EVALUATION_WAITING;
    evaluation->code = out->code;
    evaluation->gives_way = true;
}

/* Returns false if the promotion is a rollback that has nothing left to do, which ends it only
 * below LEVEL_12. */
static bool follow_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                           struct promotion *promotion, struct reason *change,
                           struct evaluation *evaluation)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    enum rollback_rest rest = stage != NULL ? rollback_rest_find(txn, stage, promotion, change)
                                            : ROLLBACK_REST_ALL;

    evaluation->has_new_items = rest == ROLLBACK_REST_CHANGED;
    if (rest != ROLLBACK_REST_NONE) {
        return true;
    }
    gate_fail(add_outcome(evaluation, "releases"), "RELEASE_CHANGED",
              MESSAGE(SAY_ROLLBACK_UNNEEDED, change->text), MESSAGE(FIX_SHOW_STAGE, stage->name));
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
        conclude(out);
        return;
    }
    error = policy_load(txn, promotion->pipeline, &pipeline, &why);
    if (error == OK && !follow_changes(txn, pipeline, promotion, &change, out)) {
        conclude(out);
        pipeline_release(pipeline);
        return;
    }
    outer = walk_budget_begin(txn, WALK_BUDGET_STEPS);
    if (error == OK) {
        error = plan_again(txn, pipeline, promotion, &why);
    }
    if (error == OK && promotion->has_new_items) {
        out->has_new_items = true;
    }
    if (error != OK) {
        gate_fail(add_outcome(out, "plan"), "PLAN_IMPOSSIBLE", MESSAGE(SAY_ERROR, why.text),
                  MESSAGE(FIX_PLAN_IMPOSSIBLE));
    } else {
        compare_plans(promotion, &plan_hash, &policy, change.text, out);
        run_checks(txn, pipeline, promotion, now_ms, out);
    }
    end_budget(txn, outer, out);
    conclude(out);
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
