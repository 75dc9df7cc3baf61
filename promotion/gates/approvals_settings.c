#include "promotion/gates/approvals_settings.h"

#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/seats.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

static_assert(APPROVALS_RULES_MAX * DOCUMENT_NAMES_MAX <= SEATS_PEOPLE_MAX,
              "all people of one gate can be seated");

static enum error rule_parse(const json_t *object, const char *gate_place, size_t number,
                             const json_t *pipeline, struct people_rule *out, struct reason *why)
{
    static const char *const allowed[] = {"group", "users", "min", NULL};
    char place[320];
    enum error error;

    snprintf(place, sizeof place, "%s, rule %zu", gate_place, number + 1);
    error = document_check_members(object, place, allowed, NULL, why);
    return error == OK ? people_parse(object, place, pipeline, out, why) : error;
}

/* Could the rules be met if all people approved? Those whose people are not named can. */
static bool can_be_distinct(const struct approvals_settings *settings)
{
    struct seats seats = {.n_people = 0};

    for (size_t i = 0; i < settings->n_rules; i++) {
        const struct people_rule *rule = &settings->rules[i];
        const json_t *user;
        size_t k;

        if (!people_are_named(rule)) {
            continue;
        }
        seats.wanted[i] = rule->min;
        json_array_foreach(rule->users, k, user)
        {
            seats_add(&seats, bytes_of_string(json_string_value(user)), RULE_BIT(i));
        }
    }
    return seats_empty(&seats, ALL_RULES, NULL) == 0;
}

static enum error parse_distinct(const struct gate_document *document, struct gate *gate,
                                 struct reason *why)
{
    struct approvals_settings *out = gate->settings;
    enum error error =
        document_bool(document->object, document->place, "distinct", &out->says_distinct, why);

    out->states_distinct = json_object_get(document->object, "distinct") != NULL;
    if (out->states_distinct) {
        gate->level = LEVEL_7;
    }
    if (error == OK && out->says_distinct && !can_be_distinct(out)) {
        return fail(
            why, ERROR_INVALID,
            "%s can never pass: with distinct, its rules require more people than they list",
            document->place);
    }
    return error;
}

enum error approvals_parse(const struct gate_document *document, struct gate *gate,
                           struct reason *why)
{
    struct approvals_settings *out = gate->settings = memory_zero(sizeof *out);
    const json_t *rules = json_object_get(document->object, "rules");
    enum error error;

    if (!json_is_array(rules) || json_array_size(rules) == 0 ||
        json_array_size(rules) > APPROVALS_RULES_MAX) {
        return fail(why, ERROR_INVALID,
                    "%s: rules must be a list of 1 to %d rules, such as [{\"min\": 2}]",
                    document->place, APPROVALS_RULES_MAX);
    }
    error = document_bool(document->object, document->place, "requesterMayApprove",
                          &out->requester_may_approve, why);
    if (error == OK) {
        error = document_bool(document->object, document->place, "builderMayApprove",
                              &out->builder_may_approve, why);
    }
    for (; out->n_rules < json_array_size(rules) && error == OK; out->n_rules++) {
        error = rule_parse(json_array_get(rules, out->n_rules), document->place, out->n_rules,
                           document->pipeline, &out->rules[out->n_rules], why);
        gate->level = out->rules[out->n_rules].level > gate->level ? out->rules[out->n_rules].level
                                                                   : gate->level;
    }
    if (error == OK) {
        error = parse_distinct(document, gate, why);
    }
    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "expire", &out->expire_ms, why);
    return error == ERROR_NOT_FOUND ? OK : error;
}

struct people_setting approvals_setting(const struct stage *stage, const struct gate *gate)
{
    const struct approvals_settings *settings = gate->settings;

    return (struct people_setting){stage->name, gate->id, settings->rules, settings->n_rules,
                                   settings->states_distinct};
}

enum counting approvals_counting(struct catalog_txn *txn, const struct stage *stage,
                                 const struct gate *gate)
{
    const struct approvals_settings *settings = gate->settings;
    const struct people_setting setting = approvals_setting(stage, gate);

    if (settings->states_distinct && !settings->says_distinct) {
        return COUNTS_FOR_EACH_RULE;
    }
    if (txn != NULL && (catalog_level(txn) < LEVEL_12 || kept_meanings_have(txn, &setting))) {
        return settings->says_distinct ? COUNTS_ONCE_IN_GATE : COUNTS_FOR_EACH_RULE;
    }
    return COUNTS_ONCE_IN_STAGE;
}

static void add_enforced(const struct gate *gates, size_t n, struct approvals_gates *out)
{
    for (const struct gate *gate = gates; gate < gates + n; gate++) {
        if (gate->mode == GATE_ENFORCE && gate->kind == &gate_kind_approvals) {
            out->at[out->n++] = gate;
        } else if (gate->mode == GATE_ENFORCE && gate->n_parts > 0) {
            add_enforced(gate->parts, gate->n_parts, out);
        }
    }
}

void approvals_find_enforced(const struct stage *stage, struct approvals_gates *out)
{
    out->n = 0;
    add_enforced(stage->gates, stage->n_gates, out);
}
