#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/json_condition.h"
#include "base/text/letters.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* "attestation": a signed in-toto statement of this predicateType is attached, and its predicate
 * meets all conditions. The newest statement of each signer must meet them. With "statements":
 * "any", and below LEVEL_12, one such statement is enough, whatever the others say. */

constexpr int VALUE_SIZE = 512; /* The size of a value that a sentence quotes, in bytes. */
constexpr int CONDITIONS_MAX = 16;

enum statements { STATEMENTS_NEWEST, STATEMENTS_ANY };

struct attestation_settings {
    struct evidence_rule rule;
    const char *type;
    struct json_condition conditions[CONDITIONS_MAX];
    size_t n;
    size_t statements; /* An enum statements. */
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    static const char *const statements[] = {"newest", "any", NULL};
    struct attestation_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *list = json_object_get(document->object, "conditions");
    char place[320];
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    if (error == OK) {
        error = document_string(document->object, document->place, "predicateType", &settings->type,
                                why);
    }
    if (error == OK && json_object_get(document->object, "statements") != NULL) {
        gate->level = LEVEL_12;
        error = document_choice(document->object, document->place, "statements", statements,
                                &settings->statements, why);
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

/* The first condition that the fact does not meet; NULL if it meets all. is: the actual
 * value, or "" if it is not known. */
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
        is[0] = '\0';
    }
    json_decref(details);
    return found;
}

static bool meets_all(const struct evidence_case *one, const struct evidence_fact *fact)
{
    char is[80];

    return unmet(one, fact, is, sizeof is) == NULL;
}

static bool misses_one(const struct evidence_case *one, const struct evidence_fact *fact)
{
    return !meets_all(one, fact);
}

/* Fail if the fact does not meet a condition. */
static void judge(struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct attestation_settings *settings = one->input->gate->settings;
    char is[VALUE_SIZE] = "", wanted[VALUE_SIZE];
    const struct json_condition *condition = unmet(one, fact, is, sizeof is);

    if (condition == NULL) {
        return;
    }
    letters_mark_cut(is, sizeof is);
    json_condition_wanted(condition, wanted, sizeof wanted);
    letters_mark_cut(wanted, sizeof wanted);
    evidence_fail(one, "ATTESTATION_DENIED",
                  MESSAGE(SAY_CONDITION_UNMET, settings->type, condition->pointer,
                          is[0] != '\0' ? MESSAGE(SAY_QUOTE, is) : MESSAGE(SAY_PREDICATE_UNKNOWN),
                          json_condition_operator(condition), wanted),
                  MESSAGE(FIX_CONDITION_UNMET));
}

/* A passed test or review that outlives its key is kept without its predicate. */
static void judge_withdrawn(struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);

    if (json_object_get(details, "predicate") != NULL) {
        judge(one, fact);
    }
    json_decref(details);
}

/* The gate's type may be a pattern, and a statement says nothing about those of other types. */
static void source_of(const struct evidence_case *, const struct evidence_fact *fact,
                      const json_t *, struct digest *out)
{
    char text[TRUST_ID_MAX + EVIDENCE_PREDICATE_MAX + 8];

    snprintf(text, sizeof text, "%zu:" BYTES_FMT BYTES_FMT, fact->signer.size,
             BYTES_ARG(fact->signer), BYTES_ARG(fact->predicate_type));
    digest_of(DIGEST_SHA256, bytes_of_string(text), out);
}

/* True if the newest statement of each signer meets the conditions. Otherwise the outcome is set.
 */
static bool is_uncontradicted(struct evidence_case *one)
{
    evidence_keep_newest(one, is_of_type, source_of);
    evidence_cite(one);
    if (!evidence_none_withdrawn(one, judge_withdrawn)) {
        return false;
    }
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS; i++) {
        judge(one, &one->findings.facts[i]);
    }
    return one->out->result == GATE_PASS;
}

static void check(struct evidence_case *one)
{
    const struct attestation_settings *settings = one->input->gate->settings;
    struct evidence_fact first = {};
    bool is_there;
    size_t n;

    if (one->rule->is_failure != NULL && !is_uncontradicted(one)) {
        return;
    }
    evidence_keep(one, is_of_type);
    evidence_cite(one);
    is_there = one->findings.n_facts > 0;
    if (is_there) {
        first = one->findings.facts[0];
    }
    evidence_keep(one, meets_all);
    n = evidence_signers(one);
    if (n >= one->rule->min) {
        gate_say(one->out, MESSAGE(SAY_ATTESTED, EVIDENCE_NAME(one), settings->type,
                                   one->findings.facts[0].signer));
    } else if (n == 0 && is_there && misses_one(one, &first)) {
        judge(one, &first);
    } else {
        evidence_lacks(one, MESSAGE(SAY_A_STATEMENT, settings->type), "ATTESTATION_MISSING");
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct attestation_settings *settings = input->gate->settings;

    if (settings->n > 0 && settings->statements == STATEMENTS_NEWEST) {
        evidence_decide_verdicts(input, &settings->rule, misses_one, check, out);
    } else {
        evidence_decide(input, &settings->rule, check, out);
    }
}

static const char *const members[] = {"predicateType", "signers",        "conditions",
                                      "statements",    EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_attestation = {.name = "attestation",
                                                .members = members,
                                                .is_about_evidence = true,
                                                .judges_each_image = true,
                                                .parse = parse,
                                                .decide = decide};
