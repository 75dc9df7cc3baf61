#include "promotion/gates/gate_kinds.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/migrations/rollback_gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/level.h"

#include <stdio.h>
#include <stdlib.h>

/* The table of gate types, and the members that all gates have: id, type and mode. */

static const struct gate_kind *const kinds[] = {
#define X(name) &gate_kind_##name,
    GATE_KIND_LIST(X)
#undef X
};

constexpr size_t KINDS_N = sizeof kinds / sizeof kinds[0];

const char *const gate_common_members[] = {"id", "type", "mode", "mandatory", "appliesTo", NULL};
static const char *const modes[] = {"enforce", "warn", "dry-run", NULL};

static const struct gate_kind *find_kind(const json_t *type)
{
    size_t i;

    for (i = 0; i < KINDS_N; i++) {
        if (json_is_string(type) && strcmp(kinds[i]->name, json_string_value(type)) == 0) {
            return kinds[i];
        }
    }
    return NULL;
}

static enum error refuse_type(const json_t *type, const char *place, struct reason *why)
{
    const char *name = json_string_value(type);
    char list[512] = "";
    size_t used = 0, i;

    for (i = 0; i < KINDS_N && used < sizeof list; i++) {
        used += (size_t)snprintf(list + used, sizeof list - used, "%s%s", i > 0 ? ", " : "",
                                 kinds[i]->name);
    }
    return fail(why, ERROR_INVALID, "%s: unknown type \"%.64s\"; allowed here: %s", place,
                name != NULL ? name : "", list);
}

enum error gate_parse(const json_t *object, const char *within, const json_t *pipeline,
                      unsigned level, struct gate *out, struct reason *why)
{
    const char *id = json_string_value(json_object_get(object, "id"));
    const json_t *type = json_object_get(object, "type");
    const struct gate_kind *kind = find_kind(type);
    size_t mode = GATE_ENFORCE;
    char place[256];
    enum error error;

    if (id == NULL || !pipeline_name_is_valid(bytes_of_string(id))) {
        return fail(why, ERROR_INVALID, "%s: each gate needs an id of " PIPELINE_NAME_CHARACTERS,
                    within);
    }
    snprintf(place, sizeof place, "%s, gate %s", within, id);
    if (kind == NULL) {
        return refuse_type(type, place, why);
    }
    *out = (struct gate){.id = id, .kind = kind};
    error = document_check_members(object, place, gate_common_members, kind->members, why);
    if (error == OK) {
        error = document_choice(object, place, "mode", modes, &mode, why);
    }
    out->mode = (enum gate_mode)mode;
    if (error == OK) {
        error = document_bool(object, place, "mandatory", &out->is_mandatory, why);
    }
    if (error == OK) {
        struct gate_document document = {object, pipeline, place, level};

        error = kind->parse(&document, out, why);
        error = error != OK ? error : scope_parse(&document, out, why);
    }
    if (error != OK) {
        gate_release(out);
    }
    return error;
}

const char *gate_type_at(size_t i, const char *const **members)
{
    *members = i < KINDS_N ? kinds[i]->members : NULL;
    return i < KINDS_N ? kinds[i]->name : NULL;
}

const char *gate_type_name(const struct gate *gate)
{
    return gate->kind->name;
}

/* A gate "any" with a part about content would pass by that part. */
static bool gate_judges_withdrawals(const struct gate *gate)
{
    for (size_t i = 0; i < gate->n_parts; i++) {
        if (!gate_judges_withdrawals(&gate->parts[i])) {
            return false;
        }
    }
    return gate->n_parts > 0 || gate->kind->judges_withdrawals;
}

static bool has_kind(const struct gate *gates, size_t n, const struct gate_kind *kind)
{
    for (size_t i = 0; i < n; i++) {
        if (gates[i].kind == kind || has_kind(gates[i].parts, gates[i].n_parts, kind)) {
            return true;
        }
    }
    return false;
}

/* A gate "any" counts as a whole. Its approvals are always enough, and its other parts can only
 * spare a rollback the wait for them. */
bool gate_has_approvals(const struct gate *gate)
{
    return has_kind(gate, 1, &gate_kind_approvals);
}

bool gate_applies(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                  const struct promotion *promotion)
{
    bool is_sync = promotion_is(promotion, KIND_SYNC);
    const json_t *gates = is_sync ? stage->sync_gates : stage->rollback_gates;
    size_t i;

    if (!is_sync && !promotion_is(promotion, KIND_ROLLBACK)) {
        return true;
    }
    if (promotion->n_items == 0 && !gate_judges_withdrawals(gate)) {
        return false;
    }
    if (gates == NULL && is_sync) {
        return !gate->kind->is_about_newness;
    }
    if (gates == NULL) {
        return promotion_has_rules_of(txn, promotion, LEVEL_12) ? gate_has_approvals(gate)
                                                                : gate_judged_rollbacks(gate);
    }
    for (i = 0; i < json_array_size(gates); i++) {
        if (strcmp(gate->id, json_string_value(json_array_get(gates, i))) == 0) {
            return true;
        }
    }
    return false;
}

bool stage_has_scan_gate(const struct stage *stage)
{
    return has_kind(stage->gates, stage->n_gates, &gate_kind_vulnerabilities);
}

bool stage_has_time_gate(const struct stage *stage)
{
    return has_kind(stage->gates, stage->n_gates, &gate_kind_soak) ||
           has_kind(stage->gates, stage->n_gates, &gate_kind_age);
}

bool gate_is_about_evidence(const struct gate *gate)
{
    size_t i;

    for (i = 0; i < gate->n_parts; i++) {
        if (gate_is_about_evidence(&gate->parts[i])) {
            return true;
        }
    }
    return gate->kind->is_about_evidence;
}

unsigned gate_level(const struct gate *gate)
{
    unsigned level = gate->level > gate->kind->level ? gate->level : gate->kind->level;
    size_t i;

    for (i = 0; i < gate->n_parts; i++) {
        unsigned of_part = gate_level(&gate->parts[i]);

        level = of_part > level ? of_part : level;
    }
    return level;
}

unsigned gate_kinds_level(void)
{
    unsigned level = 0;
    size_t i;

    for (i = 0; i < KINDS_N; i++) {
        level = kinds[i]->level > level ? kinds[i]->level : level;
    }
    return level;
}

/* Approvals are about the whole plan, whoever built a part of it. The parts of a gate "any" narrow
 * the promotion for themselves. */
static bool sees_only_its_kinds(const struct gate *gate)
{
    return gate->applies_to != NULL && !gate->kind->is_for_people && !gate->kind->sees_all_kinds &&
           gate->n_parts == 0;
}

static void pass_over(const struct gate *gate, struct gate_outcome *out)
{
    char list[GATE_TEXT_SIZE] = "";

    for (size_t i = 0; i < json_array_size(gate->applies_to); i++) {
        gate_list_add(list, sizeof list, json_bytes(json_array_get(gate->applies_to, i)));
    }
    gate_say(out, MESSAGE(SAY_NOT_APPLICABLE, list));
    out->code = GATE_NOT_APPLICABLE;
}

/* The number in the whole promotion of an item of its narrowed copy. */
static size_t number_of_copy(const struct promotion *promotion, const struct promotion_item *copy)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (bytes_equal(item->source, copy->source) && digest_equal(&item->root, &copy->root)) {
            return i + 1;
        }
    }
    return 0;
}

static void decide_narrowed(const struct gate_input *input, struct gate_outcome *out)
{
    struct gate_input narrowed = *input;
    struct promotion promotion;
    size_t n_others;

    scope_narrow(input->txn, input->gate, input->promotion, &promotion);
    narrowed.promotion = &promotion;
    input->gate->kind->decide(&narrowed, out);
    if (out->item_number > 0) {
        out->item_number = number_of_copy(input->promotion, &promotion.items[out->item_number - 1]);
    }
    n_others = input->promotion->n_items - promotion.n_items;
    if (n_others > 0 && out->result == GATE_PASS) {
        gate_say_more(out, MESSAGE(SAY_OTHER_KINDS, n_others));
    }
    free(promotion.items);
}

/* "appliesTo" excuses no withdrawal. */
static bool sees_withdrawal(const struct gate *gate, const struct promotion *promotion)
{
    return promotion->n_leaving > 0 && gate_judges_withdrawals(gate);
}

bool gate_is_in_scope(struct catalog_txn *txn, const struct gate *gate,
                      const struct promotion *promotion)
{
    return sees_withdrawal(gate, promotion) || scope_has_any(txn, gate, promotion);
}

void gate_answer(const struct gate_input *input, struct gate_outcome *out)
{
    const struct gate *gate = input->gate;

    *out = (struct gate_outcome){.type = gate->kind->name,
                                 .result = GATE_PASS,
                                 .code = "",
                                 .is_for_people = gate->kind->is_for_people};
    snprintf(out->id, sizeof out->id, "%s", gate->id);
    if (!gate_is_in_scope(input->txn, gate, input->promotion)) {
        pass_over(gate, out);
    } else if (!sees_withdrawal(gate, input->promotion) && sees_only_its_kinds(gate)) {
        decide_narrowed(input, out);
    } else {
        gate->kind->decide(input, out);
    }
    /* The other inputs only serve to collect what the gate reads, which must happen once. */
    if (catalog_level(input->txn) >= LEVEL_12 && input->asker == NULL && input->scans == NULL) {
        failures_name_all(input, out);
    }
    /* Gates in the other modes are decided and shown, but stop nothing, except for a short wait
     * until findings are read (scan_judge.c). */
    if (gate->mode != GATE_ENFORCE && out->result != GATE_PASS &&
        !(gate->kind == &gate_kind_vulnerabilities && out->result == GATE_PENDING &&
          out->ready_ms > input->now_ms)) {
        out->result = GATE_WARN;
    }
}

void gate_decide(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                 const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out)
{
    struct gate_input input = {txn, stage, gate, promotion, now_ms};

    gate_answer(&input, out);
}

static void add_step(void *steps, const struct gate_outcome *failure)
{
    char text[SENTENCE_SIZE], next[SENTENCE_SIZE];

    sentence_write(bytes_of_string(failure->text), text, sizeof text);
    sentence_write(bytes_of_string(failure->next), next, sizeof next);
    json_array_append_new(steps, json_sprintf("%s; %s", text, next));
}

json_t *gate_steps(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                   const struct promotion *promotion, uint64_t now_ms)
{
    struct gate_input input = {txn, stage, gate, promotion, now_ms};
    json_t *steps = json_array();

    failures_visit(&input, &(struct failure_visitor){add_step, steps});
    return steps;
}
