#include "promotion/gates/gate_kinds.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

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
        struct gate_document document = {object, pipeline, json_object_get(pipeline, "groups"),
                                         place, level};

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

bool gate_applies(const struct stage *stage, const struct gate *gate,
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
    if (gates == NULL) {
        return !gate->kind->is_about_newness;
    }
    for (i = 0; i < json_array_size(gates); i++) {
        if (strcmp(gate->id, json_string_value(json_array_get(gates, i))) == 0) {
            return true;
        }
    }
    return false;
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
    size_t used = (size_t)snprintf(out->text, sizeof out->text,
                                   "nothing was checked: the gate applies only to");

    for (size_t i = 0; i < json_array_size(gate->applies_to) && used < sizeof out->text; i++) {
        used += (size_t)snprintf(out->text + used, sizeof out->text - used, "%s %s",
                                 i > 0 ? "," : "",
                                 json_string_value(json_array_get(gate->applies_to, i)));
    }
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
    size_t n_others, used;

    scope_narrow(input->txn, input->gate, input->promotion, &promotion);
    narrowed.promotion = &promotion;
    input->gate->kind->decide(&narrowed, out);
    if (out->item_number > 0) {
        out->item_number = number_of_copy(input->promotion, &promotion.items[out->item_number - 1]);
    }
    n_others = input->promotion->n_items - promotion.n_items;
    used = strlen(out->text);
    if (n_others > 0 && out->result == GATE_PASS) {
        snprintf(out->text + used, sizeof out->text - used, "; %zu %s not checked", n_others,
                 n_others == 1 ? "artifact of another kind was" : "artifacts of other kinds were");
    }
    free(promotion.items);
}

void gate_answer(const struct gate_input *input, struct gate_outcome *out)
{
    const struct gate *gate = input->gate;
    /* "appliesTo" excuses no withdrawal. */
    bool sees_all = input->promotion->n_leaving > 0 && gate_judges_withdrawals(gate);

    *out = (struct gate_outcome){.type = gate->kind->name,
                                 .result = GATE_PASS,
                                 .code = "",
                                 .is_for_people = gate->kind->is_for_people,
                                 .is_abridged = gate_abridges(input->txn)};
    snprintf(out->id, sizeof out->id, "%s", gate->id);
    if (!sees_all && !scope_has_any(input->txn, gate, input->promotion)) {
        pass_over(gate, out);
    } else if (!sees_all && sees_only_its_kinds(gate)) {
        decide_narrowed(input, out);
    } else {
        gate->kind->decide(input, out);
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

void gate_list_steps(const struct gate_input *input, json_t *steps)
{
    struct gate_input narrowed = *input;
    struct promotion promotion = {.items = NULL};

    if (input->gate->kind->list_steps == NULL) {
        return;
    }
    if (sees_only_its_kinds(input->gate)) {
        scope_narrow(input->txn, input->gate, input->promotion, &promotion);
        narrowed.promotion = &promotion;
    }
    input->gate->kind->list_steps(&narrowed, steps);
    free(promotion.items);
}

json_t *gate_steps(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                   const struct promotion *promotion, uint64_t now_ms)
{
    struct gate_input input = {txn, stage, gate, promotion, now_ms};
    json_t *steps = json_array();

    gate_list_steps(&input, steps);
    return steps;
}
