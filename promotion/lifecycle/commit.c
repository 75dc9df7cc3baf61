#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/evaluation/link.h"
#include "promotion/evaluation/storage.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/status.h"
#include "promotion/holds/holds.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/migrations/displace.h"
#include "promotion/lifecycle/release_count.h"
#include "promotion/lifecycle/replan.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/record/closure.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "promotion/views/view.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>

/* Applies the command promotion.commit, whose body is [id]. From LEVEL_8 on, nodes send
 * one of two other bodies. [id, checked plan hash] commits only that plan, and [id, code, text]
 * only records what the node's check is waiting for.
 *
 * A commit relies on no earlier result. The plan is computed again from the state at this log
 * entry and must have the same plan hash. Each tag must point to the image that the plan
 * expects, and the gates are evaluated at the entry's time. Then either all items are linked and
 * tagged, or none are. The promotion ends up as follows:
 *
 *   it is ready          committed, with all items linked and tagged
 *   layers are cold      stays open, and reserves the layers (promotion/evaluation/storage.h)
 *   a gate fails         stays open, with the reason
 *   the plan changed     stays open with the new plan, which needs its own approvals
 *   another goes first   stays open (promotion/evaluation/commit_order.h)
 *   a tag moved          superseded, unless the plan follows it (promotion/plans/plan_heads.h)
 *   it was overtaken     superseded (promotion/evaluation/overtaken_check.h)
 *   it goes backward     superseded, unless it can be overridden (history_check.h)
 *   it has lapsed        cancelled, because its requester was deleted or lost the permission
 *
 * Repeating the command is harmless. For a closed promotion, it returns the final outcome. */

/* The gates' outcomes for the record, and the overridden ones for the audit trail. */
static char *keep_gates(const struct command_context *context, struct promotion *promotion,
                        const struct evaluation *evaluation)
{
    json_t *gates = view_gates_to_store(evaluation), *gate;
    char *text = json_dumps(gates, JSON_COMPACT | JSON_SORT_KEYS);
    size_t i;

    CHECK(text != NULL);
    json_array_foreach(gates, i, gate)
    {
        if (evaluation->gates[i].result == GATE_OVERRIDDEN) {
            audit_append(context, "override.used", promotion->pipeline, promotion->id,
                         json_incref(gate));
        }
    }
    json_decref(gates);
    promotion->gates = bytes_of_string(text);
    return text;
}

/* The effect of the commit on the stage's automatic promotions. */
static void settle_automatic(const struct command_context *context, const struct pipeline *pipeline,
                             const struct promotion *promotion, struct displacement *displacement)
{
    displacement_apply(context, pipeline, promotion, displacement);
    if (promotion_is(promotion, KIND_AUTOMATIC) && replays_below(context->txn, LEVEL_9)) {
        supersede_older_at_level_8(context, promotion);
    }
    if (promotion_is(promotion, KIND_ROLLBACK) &&
        pipeline_stage(pipeline, promotion->to)->is_automatic) {
        hold_automatic(context, promotion);
    }
}

static enum error enter(const struct command_context *context, const struct pipeline *pipeline,
                        const struct promotion *promotion, struct reason *why)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);
    json_t *scans = NULL;
    enum error error;

    /* Before anything changes, so that the gates see what they have just decided on. */
    if (!replays_below(context->txn, LEVEL_8)) {
        scans = scan_evidence_of(context->txn, stage, promotion, context->now_ms);
    }
    error = stage_enter(context, stage, promotion, why);
    if (error == OK) {
        release_count(context, pipeline, promotion);
        status_keep_checks(context->txn, pipeline_stage(pipeline, promotion->to), promotion,
                           context->now_ms);
        kept_scans_save(context->txn, promotion->id, scans);
    }
    json_decref(scans);
    return error;
}

static void save_committed(const struct command_context *context, struct promotion *promotion,
                           const struct evaluation *evaluation)
{
    json_t *details;
    char *gates;

    promotion->state = PROMOTION_COMMITTED;
    promotion->code = promotion->text = BYTES_LITERAL("");
    promotion->stage_revision = promotion_stage_advance(context->txn, promotion);
    promotion->commit_index = context->index;
    promotion->committed_ms = promotion->updated_ms = context->stamp_ms;
    promotion->committer = context->actor;
    gates = keep_gates(context, promotion, evaluation);
    FAILPOINT("promotion.before_save");
    promotion_save(context->txn, promotion);
    FAILPOINT("promotion.after_save");
    stage_receipts_enter(context, promotion);
    promotion->gates = BYTES_NONE;
    free(gates);
    details = apply_plan_details(promotion);
    json_object_set_new(details, "revision", json_integer((json_int_t)promotion->stage_revision));
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (strcmp(evaluation->gates[i].type, HISTORY_CHECK) == 0) {
            history_check_add_warning(&evaluation->gates[i], details);
        }
    }
    audit_append(context, "promotion.committed", promotion->pipeline, promotion->id, details);
}

/* The pipeline was read a moment ago to decide, so it has the stage. */
static void commit(const struct command_context *context, struct promotion *promotion,
                   const struct evaluation *evaluation, struct outcome *outcome)
{
    struct displacement displacement;
    struct pipeline *pipeline = NULL;

    PRE(promotion->state == PROMOTION_OPEN);
    outcome->error = policy_load(context->txn, promotion->pipeline, &pipeline, &outcome->why);
    if (outcome->error != OK) {
        return;
    }
    displacement_find(context, pipeline, promotion, &displacement);
    outcome->error = enter(context, pipeline, promotion, &outcome->why);
    if (outcome->error == OK) {
        save_committed(context, promotion, evaluation);
        settle_automatic(context, pipeline, promotion, &displacement);
        apply_answer(outcome, promotion->id, OK, "", "", false);
    }
    displacement_release(&displacement);
    pipeline_release(pipeline);
}

/* Called before anything changes: changes made and undone by a refused command would wake the
 * promoter, which would try again at once. The end of read-only mode wakes it, too. */
static bool is_writable(const struct command_context *context, const struct promotion *promotion,
                        struct outcome *outcome)
{
    struct read_only read_only;

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        struct bytes target = promotion->items[i].target;

        if (catalog_is_read_only(context->txn, target, &read_only)) {
            outcome->error = read_only_refuse(target, &read_only, &outcome->why);
            return false;
        }
    }
    return true;
}

static const struct gate_outcome *refusing_gate(const struct evaluation *evaluation)
{
    size_t i;

    for (i = 0; i < evaluation->n_gates; i++) {
        if (!gate_result_passes(evaluation->gates[i].result) &&
            strcmp(evaluation->gates[i].code, evaluation->code) == 0) {
            return &evaluation->gates[i];
        }
    }
    return NULL;
}

/* Store the refusal. The audit trail records it once, however often a commit fails for the same
 * reason. */
static void refuse(const struct command_context *context, struct promotion *promotion,
                   const struct evaluation *evaluation, const char *kind, enum error error,
                   struct outcome *outcome)
{
    const struct gate_outcome *gate = refusing_gate(evaluation);
    const char *text = gate != NULL ? gate->text : "";
    const char *id = gate != NULL ? gate->id : "";
    bool is_news = promotion->state != PROMOTION_OPEN ||
                   !bytes_equal_string(promotion->code, evaluation->code);

    promotion->code = bytes_of_string(evaluation->code);
    promotion->text = bytes_slice(bytes_of_string(text), 0, PROMOTION_REFUSAL_MAX);
    promotion->updated_ms = context->stamp_ms;
    if (is_news || evaluation->result == EVALUATION_CHANGED) {
        char plan[DIGEST_TEXT_MAX];

        digest_format(&promotion->plan_hash, plan);
        promotion_save(context->txn, promotion);
        audit_append(context, kind, promotion->pipeline, promotion->id,
                     json_pack("{s:s, s:s, s:o, s:s}", "gate", id, "code", evaluation->code, "text",
                               message_to_json(bytes_of_string(text)), "plan_hash", plan));
    }
    /* The texts belong to the evaluation, which is released before the promotion. */
    promotion->code = promotion->text = BYTES_NONE;
    apply_answer(outcome, promotion->id, error, evaluation->code, text, false);
}

/* A refusal leaves the stored plan as it is: the one made here may be incomplete. */
static void refuse_by_gate(const struct command_context *context, struct bytes id,
                           const struct evaluation *evaluation, struct outcome *outcome)
{
    struct promotion promotion;

    if (apply_load_open(context, id, &promotion, outcome)) {
        refuse(context, &promotion, evaluation, "promotion.refused", ERROR_GATE, outcome);
        promotion_destroy(&promotion);
    }
}

/* The stored items hold the leases, so they are the ones that must end. */
static void supersede_stored(const struct command_context *context, struct bytes id,
                             const struct evaluation *evaluation, struct outcome *outcome)
{
    struct promotion promotion;

    if (apply_load_open(context, id, &promotion, outcome)) {
        promotion.state = PROMOTION_SUPERSEDED;
        refuse(context, &promotion, evaluation, "promotion.superseded", ERROR_CONFLICT, outcome);
        promotion_destroy(&promotion);
    }
}

/* The first outcome says why the plan has changed. */
static void save_new_items(const struct command_context *context, struct promotion *promotion,
                           const struct evaluation *evaluation, struct outcome *outcome)
{
    const struct gate_outcome *plan = &evaluation->gates[0];
    struct pipeline *pipeline = NULL;

    outcome->error = policy_load(context->txn, promotion->pipeline, &pipeline, &outcome->why);
    if (outcome->error == OK) {
        replan_save(context, pipeline, promotion, plan->code, plan->text);
        apply_answer(outcome, promotion->id, ERROR_CONFLICT, plan->code, plan->text, false);
    }
    pipeline_release(pipeline);
}

/* This is no refusal, so neither the record nor the audit trail changes. */
static void change_reservations(const struct command_context *context,
                                const struct promotion *promotion,
                                const struct evaluation *evaluation, struct outcome *outcome)
{
    const struct gate_outcome *gate = refusing_gate(evaluation);

    if (evaluation->reservation == RESERVATION_MAKE) {
        storage_reserve(context->txn, promotion);
    } else {
        copies_end_reservations(context->txn, promotion->id);
    }
    apply_answer(outcome, promotion->id, ERROR_GATE, evaluation->code,
                 gate != NULL ? gate->text : "", false);
}

/* A wait is no refusal, so the audit trail does not change. */
static void note(const struct command_context *context, struct promotion *promotion,
                 struct bytes code, struct bytes text, struct outcome *outcome)
{
    if (text.size > 0 || bytes_equal(promotion->code, code)) {
        promotion->code = text.size > 0 ? code : BYTES_LITERAL("");
        promotion->text = text;
        promotion_save(context->txn, promotion);
    }
    apply_answer(outcome, promotion->id, ERROR_GATE,
                 bytes_equal_string(code, STORAGE_CODE_DELAYED) ? STORAGE_CODE_FETCHING
                                                                : STORAGE_CODE_UNCONFIRMED,
                 "", false);
}

/* checked: NULL for the command's first form. */
static void commit_open(const struct command_context *context, struct promotion *promotion,
                        const struct digest *checked, struct outcome *outcome)
{
    struct evaluation evaluation UNCLEARED;

    /* The command has newer evidence than the note of an earlier check. */
    if (storage_code_is_note(promotion->code)) {
        promotion->code = promotion->text = BYTES_LITERAL("");
    }
    evaluate_stored(context->txn, promotion, context->now_ms, &evaluation);
    for (size_t i = 0; i < evaluation.n_gates; i++) {
        gate_prepare_to_store(context->txn, promotion, &evaluation.gates[i]);
    }
    if (evaluation.reservation != RESERVATION_KEEP) {
        change_reservations(context, promotion, &evaluation, outcome);
        return;
    }
    if (evaluation.has_new_items && evaluation.result == EVALUATION_CHANGED) {
        save_new_items(context, promotion, &evaluation, outcome);
        return;
    }
    if (evaluation.has_new_items && evaluation.result == EVALUATION_MOVED) {
        supersede_stored(context, promotion->id, &evaluation, outcome);
        return;
    }
    switch (evaluation.result) {
    case EVALUATION_READY:
        if (checked != NULL && !digest_equal(checked, &promotion->plan_hash)) {
            apply_answer(outcome, promotion->id, ERROR_GATE, STORAGE_CODE_UNCONFIRMED,
                         "the files of this plan have not been checked yet", false);
        } else if (is_writable(context, promotion, outcome)) {
            commit(context, promotion, &evaluation, outcome);
        }
        break;
    case EVALUATION_CHANGED:
        promotion->plans++;
        refuse(context, promotion, &evaluation, "promotion.replanned", ERROR_CONFLICT, outcome);
        break;
    case EVALUATION_MOVED:
        promotion->state = PROMOTION_SUPERSEDED;
        refuse(context, promotion, &evaluation, "promotion.superseded", ERROR_CONFLICT, outcome);
        break;
    case EVALUATION_LAPSED:
        promotion->state = PROMOTION_CANCELLED;
        refuse(context, promotion, &evaluation, "promotion.cancelled", ERROR_CONFLICT, outcome);
        break;
    case EVALUATION_WAITING:
    case EVALUATION_APPROVAL:
    case EVALUATION_BLOCKED:
    case EVALUATION_CLOSED:
        refuse_by_gate(context, promotion->id, &evaluation, outcome);
        break;
    }
}

void apply_promotion_commit(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct promotion promotion;
    struct bytes id, note_code = BYTES_NONE, note_text = BYTES_NONE;
    struct digest checked = {};
    size_t n = unpack_array(body), most = replays_below(context->txn, LEVEL_8) ? 1 : 3;

    id = unpack_string(body, PROMOTION_ID_SIZE);
    if (n == 2) {
        unpack_digest(body, &checked);
    } else if (n == 3) {
        note_code = unpack_string(body, PROMOTION_TEXT_MAX);
        note_text = unpack_string(body, PROMOTION_TEXT_MAX);
    }
    if (unpack_end(body) != OK || n == 0 || n > most ||
        (n == 3 && !storage_code_is_note(note_code))) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.commit: malformed command");
        return;
    }
    if (promotion_load(context->txn, id, &promotion) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no promotion with this id");
        return;
    }
    if (promotion.state == PROMOTION_COMMITTED) {
        apply_answer(outcome, promotion.id, OK, "", "", true);
    } else if (promotion.state != PROMOTION_OPEN) {
        char code[PROMOTION_TEXT_MAX + 1], text[PROMOTION_TEXT_MAX + 1];

        snprintf(code, sizeof code, "%.*s", BYTES_ARG(promotion.code));
        snprintf(text, sizeof text, "%.*s", BYTES_ARG(promotion.text));
        apply_answer(outcome, promotion.id, ERROR_CONFLICT, code, text, true);
    } else if (n == 3) {
        note(context, &promotion, note_code, note_text, outcome);
    } else {
        commit_open(context, &promotion, n == 2 ? &checked : NULL, outcome);
    }
    promotion_destroy(&promotion);
}
