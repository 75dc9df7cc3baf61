#include "promotion/views/view.h"
#include "promotion/record/notes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/brief.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/approval_advice.h"
#include "promotion/views/evidence_advice.h"
#include "promotion/views/gate_urls.h"
#include "promotion/views/image_failures.h"
#include "promotion/views/topic.h"
#include "promotion/wording/migrations/remedy.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <stdio.h>

json_t *view_hold(struct catalog_txn *txn, const struct hold *hold)
{
    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:s}", "id",
        json_of_text(hold->id), "kind", hold_kind_name(hold->kind), "pipeline",
        json_of_text(hold->pipeline), "stage", json_of_text(hold->stage), "repositories",
        json_of_text(hold->repositories), "digest", json_of_digest(&hold->digest), "mode",
        hold->blocks_pull ? "block-pull" : "block-promotion", "reason", json_of_text(hold->reason),
        "by", json_of_text(hold->actor), "since", stamp_json(txn, hold->time_ms), "until",
        json_of_time(hold->until_ms), "owner", hold->is_of_team ? "team" : "cluster");
}

json_t *view_document(struct bytes document, bool is_whole)
{
    json_t *value = json_loadb((const char *)document.data, document.size, JSON_ALLOW_NUL, NULL);

    if (value == NULL) {
        return json_null();
    }
    if (!is_whole) {
        gate_urls_hide(value, NULL);
    }
    return value;
}

static json_t *view_item(const struct promotion_item *item)
{
    json_t *tags = json_array();
    size_t i;

    for (i = 0; i < item->n_tags; i++) {
        json_array_append_new(tags,
                              json_pack("{s:o, s:o}", "name", json_of_text(item->tags[i].name),
                                        "expect", json_of_digest(&item->tags[i].expect)));
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:I, s:I, s:o}", "repo", json_of_text(item->source),
                     "target", json_of_text(item->target), "digest", json_of_digest(&item->root),
                     "closure_hash", json_of_digest(&item->closure_hash), "digests",
                     (json_int_t)item->closure_n, "bytes", (json_int_t)item->closure_bytes, "tags",
                     tags);
}

void view_add_leaving(const struct promotion *promotion, json_t *object)
{
    json_t *withdrawn, *deleted;

    if (promotion->n_leaving == 0) {
        return;
    }
    withdrawn = json_array();
    deleted = json_array();
    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];
        json_t *image = json_pack("{s:o, s:o}", "repository", json_of_text(item->target), "digest",
                                  json_of_digest(&item->root));

        for (size_t k = 0; k < item->n_tags; k++) {
            json_t *tag = json_deep_copy(image);

            json_object_set_new(tag, "tag", json_of_text(item->tags[k].name));
            json_array_append_new(deleted, tag);
        }
        if (!item->keeps_release) {
            json_array_append(withdrawn, image);
        }
        json_decref(image);
    }
    json_object_set_new(object, "withdrawn", withdrawn);
    json_object_set_new(object, "deleted_tags", deleted);
}

static json_t *view_approval(struct catalog_txn *txn, const struct promotion *promotion,
                             const struct approval *approval)
{
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:b}", "actor", json_of_text(approval->actor),
                     "decision", approval->is_approval ? "approve" : "reject", "comment",
                     json_of_text(approval->comment), "plan_hash",
                     json_of_digest(&approval->plan_hash), "time",
                     stamp_json(txn, approval->time_ms), "is_for_this_plan",
                     digest_equal(&approval->plan_hash, &promotion->plan_hash));
}

static json_t *view_override(struct catalog_txn *txn, const struct promotion *promotion,
                             const struct override *override)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:b}", "actor", json_of_text(override->actor), "gates",
        json_of_text(override->gates), "reason", json_of_text(override->reason), "plan_hash",
        json_of_digest(&override->plan_hash), "time", stamp_json(txn, override->time_ms), "until",
        json_of_time(stamp_deadline(txn, override->time_ms, override->until_ms)),
        "is_for_this_plan", digest_equal(&override->plan_hash, &promotion->plan_hash));
}

/* The tags that a commit moved: {"prod/shop/web:stable": {"from", "to"}}. */
static json_t *view_moved(const struct promotion *promotion)
{
    json_t *moved = json_object();
    size_t i, k;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (k = 0; k < item->n_tags; k++) {
            char name[NAME_MAX_SIZE + TAG_MAX_SIZE + 2];

            snprintf(name, sizeof name, "%.*s:%.*s", BYTES_ARG(item->target),
                     BYTES_ARG(item->tags[k].name));
            json_object_set_new(moved, name,
                                json_pack("{s:o, s:o}", "from",
                                          json_of_digest(&item->tags[k].expect), "to",
                                          json_of_digest(&item->root)));
        }
    }
    return moved;
}

static json_t *view_evidence(const struct gate_outcome *gate)
{
    json_t *list = json_array();
    size_t i;

    for (i = 0; i < gate->n_evidence; i++) {
        json_array_append_new(list, json_of_digest(&gate->evidence[i]));
    }
    return list;
}

/* write: turns a written message into the value of "detail" or "fix". */
static json_t *list_gates(const struct evaluation *evaluation, json_t *(*write)(struct bytes))
{
    json_t *gates = json_array();
    size_t i;

    for (i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];
        json_t *value = json_pack("{s:s, s:s, s:s, s:o}", "id", gate->id, "type", gate->type,
                                  "result", gate_result_name(gate->result), "detail",
                                  write(bytes_of_string(gate->text)));

        if (gate->result != GATE_PASS) {
            json_object_set_new(value, "code", json_string(gate->code));
        }
        if (gate->result != GATE_PASS && gate->result != GATE_OVERRIDDEN) {
            json_object_set_new(value, "fix", write(bytes_of_string(gate->next)));
        }
        if (gate->result == GATE_FAIL && gate->is_by_scanner) {
            json_object_set_new(value, "by_scanner", json_true());
        }
        if (gate->ready_ms != 0) {
            json_object_set_new(value, "ready_at", json_of_time(gate->ready_ms));
        }
        if (gate->n_evidence > 0) {
            json_object_set_new(value, "evidence", view_evidence(gate));
        }
        json_array_append_new(gates, value);
    }
    return gates;
}

json_t *view_gates(const struct evaluation *evaluation)
{
    return list_gates(evaluation, sentence_json);
}

json_t *view_gates_to_store(const struct evaluation *evaluation)
{
    return list_gates(evaluation, message_to_json);
}

static void add_steps(json_t *view, json_t *steps, size_t least)
{
    if (json_array_size(steps) >= least) {
        json_object_set(view, "fixes", steps);
    }
    json_decref(steps);
}

/* NULL for one of the checks that every promotion has. */
static const struct gate *gate_named(const struct stage *stage, struct bytes id, struct bytes type)
{
    for (size_t i = 0; stage != NULL && i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        if (bytes_equal_string(id, gate->id) && bytes_equal_string(type, gate_type_name(gate))) {
            return gate;
        }
    }
    return NULL;
}

const struct gate *view_gate_of(const struct stage *stage, const struct gate_outcome *outcome)
{
    return gate_named(stage, bytes_of_string(outcome->id), bytes_of_string(outcome->type));
}

/* The summary quotes one of the outcomes for which this is true. */
static bool is_deciding(const struct evaluation *evaluation, const struct gate_outcome *outcome)
{
    return !gate_result_passes(outcome->result) && strcmp(outcome->code, evaluation->code) == 0;
}

void view_add_briefs(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion *promotion, uint64_t now_ms,
                     const struct evaluation *evaluation, json_t *gates)
{
    struct gate_input input = {txn, stage, NULL, promotion, now_ms};

    for (size_t i = 0; i < evaluation->n_gates && i < json_array_size(gates); i++) {
        const struct gate_outcome *outcome = &evaluation->gates[i];

        input.gate = view_gate_of(stage, outcome);
        gate_brief(&input, outcome, json_array_get(gates, i));
        topic_add(outcome, is_deciding(evaluation, outcome), json_array_get(gates, i));
    }
}

void view_add_advice(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                     const struct evaluation *evaluation, bool shows_members, json_t *gates)
{
    struct gate_input input = {txn, NULL, NULL, promotion, now_ms};
    struct pipeline *pipeline = NULL;

    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *outcome = &evaluation->gates[i];
        json_t *view = json_array_get(gates, i);
        bool needs_people = strcmp(outcome->code, "APPROVALS_MISSING") == 0;

        if (json_object_get(view, "fix") == NULL ||
            (!needs_people && !evaluation->lacks_evidence)) {
            continue;
        }
        if (pipeline == NULL && policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK) {
            input.stage = pipeline_stage(pipeline, promotion->to);
        }
        input.gate = view_gate_of(input.stage, outcome);
        if (input.gate != NULL && needs_people) {
            approval_advice_add(&input, shows_members, view);
        } else if (input.gate != NULL && gate_is_about_evidence(input.gate)) {
            evidence_advice_add(txn, pipeline, promotion, outcome, view);
        }
    }
    pipeline_release(pipeline);
}

void view_add_failures(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                       json_t *gates)
{
    struct gate_input input = {txn, NULL, NULL, promotion, now_ms};
    struct pipeline *pipeline = NULL;
    json_t *view;
    size_t i;

    if (policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK) {
        input.stage = pipeline_stage(pipeline, promotion->to);
    }
    json_array_foreach(gates, i, view)
    {
        input.gate =
            gate_named(input.stage, json_member_bytes(view, "id"), json_member_bytes(view, "type"));
        if (input.gate != NULL && json_object_get(view, "fix") != NULL) {
            image_failures_add(&input, view);
        }
    }
    pipeline_release(pipeline);
}

json_t *view_gates_in_full(struct catalog_txn *txn, const struct promotion *promotion,
                           uint64_t now_ms, const struct evaluation *evaluation)
{
    json_t *gates = view_gates(evaluation), *view;
    struct pipeline *pipeline = NULL;
    const struct stage *stage = NULL;
    struct reason why = {""};
    size_t i;

    if (evaluation->n_gates > 0 && policy_load(txn, promotion->pipeline, &pipeline, &why) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
    }
    json_array_foreach(gates, i, view)
    {
        const struct gate *gate = view_gate_of(stage, &evaluation->gates[i]);

        if (gate != NULL && !evaluation->gates[i].is_only_failure &&
            json_object_get(view, "fix") != NULL) {
            add_steps(view, gate_steps(txn, stage, gate, promotion, now_ms), 2);
        }
    }
    view_add_briefs(txn, stage, promotion, now_ms, evaluation, gates);
    pipeline_release(pipeline);
    return gates;
}

/* The promotion is only a part of the one that the view is about. */
static void replace_texts(const struct gate_input *input, json_t *view)
{
    struct gate_outcome outcome;

    gate_answer(input, &outcome);
    if (outcome.result != GATE_PASS) {
        json_object_set_new(view, "detail", sentence_json(bytes_of_string(outcome.text)));
        json_object_set_new(view, "fix", sentence_json(bytes_of_string(outcome.next)));
    }
}

void view_narrow_gate(struct catalog_txn *txn, const struct promotion *part, uint64_t now_ms,
                      bool has_hidden_texts, json_t *view)
{
    const bool has_steps = json_object_del(view, "fixes") == 0;
    struct gate_input input = {txn, NULL, NULL, part, now_ms};
    struct pipeline *pipeline = NULL;

    has_hidden_texts &= part->state == PROMOTION_OPEN && json_object_get(view, "fix") != NULL;
    if ((has_steps || has_hidden_texts) && part->n_items > 0 &&
        policy_load(txn, part->pipeline, &pipeline, NULL) == OK) {
        input.stage = pipeline_stage(pipeline, part->to);
    }
    input.gate =
        gate_named(input.stage, json_member_bytes(view, "id"), json_member_bytes(view, "type"));
    if (input.gate != NULL && has_hidden_texts && input.gate->kind->judges_each_image) {
        replace_texts(&input, view);
    }
    if (input.gate != NULL && has_steps) {
        add_steps(view, gate_steps(txn, input.stage, input.gate, part, now_ms), 1);
    }
    pipeline_release(pipeline);
}

static json_t *view_answers(const struct promotion *promotion)
{
    json_t *answers =
        json_loadb((const char *)promotion->answers.data, promotion->answers.size, 0, NULL);

    return answers != NULL ? answers : json_object();
}

/* The gates' outcomes at the commit. */
static json_t *view_kept_gates(const struct promotion *promotion)
{
    json_t *gates = json_loadb((const char *)promotion->gates.data, promotion->gates.size, 0, NULL);

    for (size_t i = 0; i < json_array_size(gates); i++) {
        sentence_restore_gate(json_array_get(gates, i));
    }
    return gates != NULL ? gates : json_array();
}

void view_reword_former_gates(struct catalog_txn *txn, const struct promotion *promotion,
                              json_t *document)
{
    const json_t *gates = json_object_get(document, "gates");

    if (promotion->state != PROMOTION_COMMITTED ||
        (catalog_level(txn) >= LEVEL_12 &&
         promotion->committed_ms >= catalog_level_since(txn, LEVEL_12))) {
        return;
    }
    for (size_t i = 0; i < json_array_size(gates); i++) {
        remedy_reword_gate(json_array_get(gates, i));
    }
}

const char *view_evaluation_result(const struct evaluation *evaluation)
{
    switch (evaluation->result) {
    case EVALUATION_READY:
        return "ready";
    case EVALUATION_WAITING:
    case EVALUATION_CHANGED:
        return "evaluating";
    case EVALUATION_APPROVAL:
        return "awaiting_approval";
    case EVALUATION_BLOCKED:
    case EVALUATION_LAPSED:
        return "blocked";
    case EVALUATION_MOVED:
        return "superseded";
    case EVALUATION_CLOSED:
        return "closed";
    }
    IMPOSSIBLE("no such result");
}

const char *view_state(const struct promotion *promotion, const struct evaluation *evaluation)
{
    return promotion->state == PROMOTION_OPEN && evaluation != NULL
               ? view_evaluation_result(evaluation)
               : promotion_state_name(promotion->state);
}

bool view_state_is_known(struct bytes state)
{
    static const char *const names[] = {"open",      "evaluating", "awaiting_approval",
                                        "blocked",   "ready",      "committed",
                                        "cancelled", "rejected",   "superseded"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (bytes_equal_string(state, names[i])) {
            return true;
        }
    }
    return false;
}

json_t *view_stored_text(const struct promotion *promotion)
{
    bool is_by_user = promotion->state == PROMOTION_REJECTED ||
                      bytes_equal_string(promotion->code, "CANCELLED");

    return !is_by_user && message_is_written(promotion->text) ? sentence_json(promotion->text)
                                                              : json_of_text(promotion->text);
}

/* Takes the string. */
static void append_json(struct buffer *out, json_t *string)
{
    buffer_append(out, json_bytes(string));
    json_decref(string);
}

static void write_summary(const struct promotion *promotion, const struct evaluation *evaluation,
                          struct buffer *out)
{
    if (promotion->state == PROMOTION_COMMITTED) {
        buffer_print(out, "committed as revision %llu of stage %.*s",
                     (unsigned long long)promotion->stage_revision, BYTES_ARG(promotion->to));
        return;
    }
    if (promotion->state != PROMOTION_OPEN || evaluation == NULL) {
        buffer_print(out, "%s%s", promotion_state_name(promotion->state),
                     promotion->text.size > 0 ? ": " : "");
        append_json(out, view_stored_text(promotion));
        return;
    }
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (is_deciding(evaluation, gate)) {
            buffer_print(out, "gate %s: ", gate->id);
            append_json(out, sentence_json(bytes_of_string(gate->text)));
            buffer_append_string(out, "; ");
            append_json(out, sentence_json(bytes_of_string(gate->next)));
            return;
        }
    }
    buffer_append_string(out, promotion->id.size == 0
                                  ? "every gate passes: without a dry run it would be committed"
                                  : "every gate passes; it is committed in a moment");
}

json_t *view_summary(const struct promotion *promotion, const struct evaluation *evaluation)
{
    struct buffer text;
    json_t *summary;

    buffer_init(&text, 3 * SENTENCE_SIZE);
    write_summary(promotion, evaluation, &text);
    summary = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return summary;
}

/* Its items are only the next heads, which its plan has added. */
static bool is_withdrawal_with_heads(const struct promotion *promotion)
{
    bool is_so = promotion->n_items > 0 && promotion->rollback.hold == ROLLBACK_HOLDS_NONE;

    for (size_t i = 0; i < promotion->n_items; i++) {
        is_so &= words_have(promotion->items[i].notes, NOTE_ADDED, BYTES_NONE);
    }
    return is_so;
}

json_t *view_promotion(struct catalog_txn *txn, const struct promotion *promotion,
                       const struct evaluation *evaluation)
{
    json_t *items = json_array(), *approvals = json_array(), *overrides = json_array(), *value;
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        json_array_append_new(items, view_item(&promotion->items[i]));
    }
    for (i = 0; i < promotion->n_approvals; i++) {
        json_array_append_new(approvals, view_approval(txn, promotion, &promotion->approvals[i]));
    }
    for (i = 0; i < promotion->n_overrides; i++) {
        json_array_append_new(overrides, view_override(txn, promotion, &promotion->overrides[i]));
    }
    value = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}",
        "id", json_of_text(promotion->id), "pipeline", json_of_text(promotion->pipeline), "from",
        json_of_text(promotion->from), "to", json_of_text(promotion->to), "kind",
        json_of_text(promotion->kind), "state", view_state(promotion, evaluation), "code",
        json_of_text(promotion->code), "summary", view_summary(promotion, evaluation), "requester",
        json_of_text(promotion->requester), "reason", json_of_text(promotion->reason), "created",
        stamp_json(txn, promotion->created_ms), "updated", stamp_json(txn, promotion->updated_ms),
        "plan_hash", json_of_digest(&promotion->plan_hash), "policy_revision",
        json_of_digest(&promotion->policy_revision), "items", items, "approvals", approvals,
        "overrides", overrides);
    json_object_set_new(value, "candidate", json_of_digest(&promotion->candidate));
    json_object_set_new(value, "answers", view_answers(promotion));
    view_add_leaving(promotion, value);
    if (is_withdrawal_with_heads(promotion)) {
        json_object_set_new(value, "is_withdrawal", json_true());
    }
    if (promotion->rollback.revision != 0) {
        json_object_set_new(value, "restores_revision",
                            json_integer((json_int_t)promotion->rollback.revision));
    }
    if (evaluation != NULL && promotion->state == PROMOTION_OPEN) {
        json_object_set_new(value, "gates", view_gates(evaluation));
    }
    if (promotion->state == PROMOTION_COMMITTED) {
        json_object_set_new(value, "revision", json_integer((json_int_t)promotion->stage_revision));
        json_object_set_new(value, "raft_index", json_integer((json_int_t)promotion->commit_index));
        json_object_set_new(value, "committed", stamp_json(txn, promotion->committed_ms));
        json_object_set_new(value, "committer", json_of_text(promotion->committer));
        json_object_set_new(value, "moved", view_moved(promotion));
        json_object_set_new(value, "gates", view_kept_gates(promotion));
    }
    return value;
}
