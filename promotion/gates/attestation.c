#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/json_condition.h"
#include "base/text/letters.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* "attestation": a signed in-toto statement of this predicateType is attached, and its predicate
 * meets all conditions. One such statement is enough, whatever later ones say: types of statements
 * that can revoke earlier ones have gates of their own. */

constexpr int VALUE_SIZE = 512; /* The size of a value that a sentence quotes, in bytes. */
constexpr int CONDITIONS_MAX = 16;

struct attestation_settings {
    struct evidence_rule rule;
    const char *type;
    struct json_condition conditions[CONDITIONS_MAX];
    size_t n;
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct attestation_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *list = json_object_get(document->object, "conditions");
    char place[320];
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    if (error == OK) {
        error = document_string(document->object, document->place, "predicateType", &settings->type,
                                why);
    }
    if (error != OK) {
        return error;
    }
    if (settings->type == NULL) {
        return fail(why, ERROR_INVALID,
                    "%s: %s is missing: specify the type of the statement, such as "
                    "\"https://example.com/scan/v1\"",
                    document->place, field_name("predicateType"));
    }
    if (list != NULL && (!json_is_array(list) || json_array_size(list) > CONDITIONS_MAX)) {
        return fail(why, ERROR_INVALID, "%s: conditions must be a list of at most %d",
                    document->place, CONDITIONS_MAX);
    }
    for (; settings->n < json_array_size(list) && error == OK; settings->n++) {
        snprintf(place, sizeof place, "%s, condition %zu", document->place, settings->n + 1);
        error = json_condition_parse(json_array_get(list, settings->n), place,
                                     &settings->conditions[settings->n], why);
    }
    return error;
}

static bool is_of_type(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct attestation_settings *settings = one->input->gate->settings;
    char type[EVIDENCE_PREDICATE_MAX + 1];

    if (replays_below(one->input->txn, EVIDENCE_PATTERNS_LEVEL)) {
        return bytes_equal_string(fact->predicate_type, settings->type);
    }
    snprintf(type, sizeof type, "%.*s", BYTES_ARG(fact->predicate_type));
    return wildcard_matches(settings->type, type);
}

/* The first condition that the fact does not meet; NULL if it meets all. is: the actual value. */
static const struct json_condition *unmet(const struct evidence_case *one,
                                          const struct evidence_fact *fact, char *is, size_t size)
{
    const struct attestation_settings *settings = one->input->gate->settings;
    json_t *details = fact_details(one, fact);
    const json_t *predicate = json_object_get(details, "predicate");
    const struct json_condition *found = NULL;
    size_t i;

    for (i = 0; i < settings->n && found == NULL; i++) {
        /* An unknown predicate meets no condition, not even that a member is absent. */
        if (predicate == NULL || !json_condition_holds(&settings->conditions[i], predicate)) {
            found = &settings->conditions[i];
            json_condition_value(found, predicate, is, size);
        }
    }
    if (found != NULL && predicate == NULL) {
        snprintf(is, size, "%s",
                 !replays_below(one->input->txn, LEVEL_11)
                     ? "not known: the predicate is an SBOM, or too large for conditions"
                     : "not known: only a summary of such statements is kept");
    }
    json_decref(details);
    return found;
}

static bool meets_all(const struct evidence_case *one, const struct evidence_fact *fact)
{
    char is[80];

    return unmet(one, fact, is, sizeof is) == NULL;
}

static void check(struct evidence_case *one)
{
    const struct attestation_settings *settings = one->input->gate->settings;
    const struct json_condition *condition = NULL;
    char is[VALUE_SIZE] = "", wanted[VALUE_SIZE], what[EVIDENCE_PREDICATE_MAX + 32];
    size_t n;

    evidence_keep(one, is_of_type);
    evidence_cite(one);
    if (one->findings.n_facts > 0) {
        condition = unmet(one, &one->findings.facts[0], is, gate_room(one->out, 80, sizeof is));
        letters_mark_cut(is, sizeof is);
    }
    evidence_keep(one, meets_all);
    n = evidence_signers(one);
    if (n >= one->rule->min) {
        snprintf(one->out->text, sizeof one->out->text, "%s: %.*s by %.*s", one->name,
                 gate_width(one->out, 120), settings->type,
                 BYTES_ARG(one->findings.facts[0].signer));
    } else if (n == 0 && condition != NULL) {
        json_condition_wanted(condition, wanted, gate_room(one->out, 64, sizeof wanted));
        letters_mark_cut(wanted, sizeof wanted);
        evidence_fail(one, "ATTESTATION_DENIED",
                      "put right what it is about, and attach a new statement",
                      "%.*s says at %.*s: %s; wanted: %s %s", gate_width(one->out, 100),
                      settings->type, gate_width(one->out, 80), condition->pointer, is,
                      json_condition_operator(condition), wanted);
    } else {
        snprintf(what, sizeof what, "a statement of type %.*s", gate_width(one->out, 150),
                 settings->type);
        evidence_lacks(one, what, "ATTESTATION_MISSING");
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct attestation_settings *settings = input->gate->settings;

    evidence_decide(input, &settings->rule, check, out);
}

static const char *const members[] = {"predicateType", "signers", "conditions", EVIDENCE_MEMBERS,
                                      NULL};

const struct gate_kind gate_kind_attestation = {.name = "attestation",
                                                .members = members,
                                                .is_about_evidence = true,
                                                .parse = parse,
                                                .decide = decide};
