#include "base/error.h"
#include "base/memory.h"
#include "base/text/field_name.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "store/catalog/level.h"

#include <stdio.h>

/* "any": passes if one of its gates does, so that a stage can accept one kind of evidence or
 * another. Its gates may have any other type; an "any" inside another adds nothing and is refused.
 * It is mandatory if one of its gates is, since overriding it would override that gate too. */

static enum error parse_part(const struct gate_document *document, size_t number, struct gate *out,
                             struct reason *why)
{
    enum error error =
        gate_parse(json_array_get(json_object_get(document->object, "gates"), number),
                   document->place, document->pipeline, document->level, out, why);

    if (error == OK && (out->kind == &gate_kind_any || out->mode != GATE_ENFORCE)) {
        gate_release(out);
        return fail(why, ERROR_INVALID,
                    "%s, gate %s: a gate inside a gate of type any cannot be of type any or have "
                    "its own mode",
                    document->place, out->id);
    }
    /* A part that does not apply would pass, and the whole gate with it. */
    if (error == OK && out->applies_to != NULL) {
        gate_release(out);
        return fail(why, ERROR_INVALID,
                    "%s, gate %s: set %s on the gate of type any, not on the gates inside it",
                    document->place, out->id, field_name("appliesTo"));
    }
    return error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    const json_t *list = json_object_get(document->object, "gates");
    enum error error = OK;

    if (!json_is_array(list) || json_array_size(list) < 2 ||
        json_array_size(list) > GATE_PARTS_MAX) {
        return fail(why, ERROR_INVALID, "%s: gates must be a list of 2 to %d gates",
                    document->place, GATE_PARTS_MAX);
    }
    gate->parts = memory_zero_array(GATE_PARTS_MAX, sizeof *gate->parts);
    while (gate->n_parts < json_array_size(list) && error == OK) {
        struct gate *part = &gate->parts[gate->n_parts];

        error = parse_part(document, gate->n_parts, part, why);
        if (error == OK) {
            gate->is_mandatory = gate->is_mandatory || part->is_mandatory;
            gate->n_parts++;
        }
    }
    return error;
}

static bool is_nearer(const struct gate_input *input, const struct gate_outcome *outcome,
                      const struct gate_outcome *best)
{
    /* A rollback is urgent: its user must hear whom to ask, and not that a window opens later. */
    if (outcome->result == GATE_PENDING && best->result == GATE_PENDING) {
        return outcome->is_for_people && !best->is_for_people &&
               promotion_is(input->promotion, KIND_ROLLBACK) &&
               promotion_has_rules_of(input->txn, input->promotion, LEVEL_12);
    }
    return outcome->result < best->result;
}

/* The gate that is closest to passing: the first that waits, else the first that fails. */
static const struct gate *nearest(const struct gate_input *input, struct gate_outcome *best)
{
    const struct gate *gate = input->gate->parts;
    uint64_t awaited = 0;
    size_t i;

    for (i = 0; i < input->gate->n_parts; i++) {
        struct gate_input part = *input;
        struct gate_outcome outcome;

        part.gate = &input->gate->parts[i];
        gate_answer(&part, &outcome);
        awaited = awaited != 0 ? awaited : outcome.awaited_repository;
        if (i == 0 || is_nearer(input, &outcome, best)) {
            *best = outcome;
            gate = part.gate;
        }
    }
    best->awaited_repository = awaited;
    return gate;
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    struct gate_outcome best = {.result = GATE_FAIL};

    (void)nearest(input, &best);
    out->result = best.result;
    out->code = best.code;
    out->ready_ms = best.ready_ms;
    out->awaited_repository = best.awaited_repository;
    memcpy(out->evidence, best.evidence, sizeof out->evidence);
    out->n_evidence = best.n_evidence;
    out->is_for_people = best.is_for_people;
    gate_say(out, MESSAGE(best.result == GATE_PASS ? SAY_ANY_PASSES : SAY_ANY_FAILS, best.id,
                          message_quote(best.text)));
    out->item_number = best.item_number;
    out->is_only_failure = best.is_only_failure;
    memcpy(out->check, best.check, sizeof out->check);
    snprintf(out->next, sizeof out->next, "%s", best.next);
}

static void list_failures(const struct gate_input *input, const struct failure_visitor *visitor)
{
    struct gate_outcome best = {.result = GATE_FAIL};
    struct gate_input part = *input;

    part.gate = nearest(input, &best);
    failures_visit(&part, visitor);
}

static bool lacks_people(const struct gate *gate, const struct stage *stage,
                         struct account_search *accounts, struct reason *why)
{
    for (size_t i = 0; i < gate->n_parts; i++) {
        const struct gate *part = &gate->parts[i];

        if (part->kind->lacks_people == NULL ||
            !part->kind->lacks_people(part, stage, accounts, why)) {
            return false;
        }
    }
    return true;
}

static const char *const members[] = {"gates", NULL};

const struct gate_kind gate_kind_any = {.name = "any",
                                        .members = members,
                                        .parse = parse,
                                        .decide = decide,
                                        .list_failures = list_failures,
                                        .lacks_people = lacks_people};
