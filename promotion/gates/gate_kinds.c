#include "promotion/gates/gate_kinds.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

#include <stdio.h>

/* The table of gate types, and the members that all gates have: id, type and mode. */

static const struct gate_kind *const kinds[] = {
#define X(name) &gate_kind_##name,
    GATE_KIND_LIST(X)
#undef X
};

#define KINDS_N (sizeof kinds / sizeof kinds[0])

const char *const gate_common_members[] = {"id", "type", "mode", "mandatory", NULL};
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
        return fail(why, ERROR_INVALID,
                    "%s: each gate needs an id of lower-case letters, digits and dashes", within);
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

bool gate_applies(const struct stage *stage, const struct gate *gate,
                  const struct promotion *promotion)
{
    bool is_sync = promotion_is(promotion, KIND_SYNC);
    const json_t *gates = is_sync ? stage->sync_gates : stage->rollback_gates;
    size_t i;

    if (!is_sync && !promotion_is(promotion, KIND_ROLLBACK)) {
        return true;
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

void gate_answer(const struct gate_input *input, struct gate_outcome *out)
{
    const struct gate *gate = input->gate;

    *out = (struct gate_outcome){.type = gate->kind->name,
                                 .result = GATE_PASS,
                                 .code = "",
                                 .is_for_people = gate->kind->is_for_people,
                                 .is_abridged = gate_abridges(input->txn)};
    snprintf(out->id, sizeof out->id, "%s", gate->id);
    gate->kind->decide(input, out);
    /* Gates in the other modes are decided and shown, but stop nothing. */
    if (gate->mode != GATE_ENFORCE && out->result != GATE_PASS) {
        out->result = GATE_WARN;
    }
}

void gate_decide(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                 const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out)
{
    struct gate_input input = {txn, stage, gate, promotion, now_ms};

    gate_answer(&input, out);
}

json_t *gate_steps(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                   const struct promotion *promotion, uint64_t now_ms)
{
    struct gate_input input = {txn, stage, gate, promotion, now_ms};
    json_t *steps = json_array();

    if (gate->kind->list_steps != NULL) {
        gate->kind->list_steps(&input, steps);
    }
    return steps;
}
