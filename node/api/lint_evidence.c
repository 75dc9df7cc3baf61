#include "node/api/lint_evidence.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/sbom.h"

#include <string.h>

/* What a type of gate needs of its signers. */
static const struct need {
    const char *type, *signers;
    const char *grant;      /* A signer's list of those for whom it may speak; NULL: none. */
    const char *names;      /* The gate's list of those whom it accepts. */
    bool is_grant_optional; /* A signer without that list may speak for all. */
} needs[] = {
    {"signature", "keys"},
    {"sbom", "signers"},
    {"test-result", "signers"},
    {"human-review", "signers"},
    {"attestation", "signers"},
    {"provenance", "signers", "builders", "builderIds"},
    {"vsa", "signers", "verifiers", "verifierIds"},
    {"vulnerabilities", "signers", "scanners", "scanners", true},
};

struct gate_check {
    const json_t *document, *gate;
    struct need need;
    uint64_t now_ms;
    size_t n_listed, n_valid; /* Signers; valid ones are neither revoked nor expired. */
    size_t n_able;            /* Different ones among those, whose evidence can count. */
    json_t *pems;             /* The PEM texts of the able keys. */
};

/* NULL: such a gate reads no evidence. */
static const struct need *need_of(struct bytes type)
{
    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        if (bytes_equal_string(type, needs[i].type)) {
            return &needs[i];
        }
    }
    return NULL;
}

/* --- signers ---------------------------------------------------------------------------------- */

/* True if some text matches both patterns. If both have a '*', only their ends can disagree. */
static bool do_overlap(const char *a, const char *b)
{
    const char *end_a = strrchr(a, '*'), *end_b = strrchr(b, '*');
    size_t start_a = strcspn(a, "*"), start_b = strcspn(b, "*"), size_a, size_b, n;

    if (end_a == NULL || end_b == NULL) {
        return end_a == NULL ? wildcard_matches(b, a) : wildcard_matches(a, b);
    }
    size_a = strlen(++end_a);
    size_b = strlen(++end_b);
    n = size_a < size_b ? size_a : size_b;
    return strncmp(a, b, start_a < start_b ? start_a : start_b) == 0 &&
           strcmp(end_a + size_a - n, end_b + size_b - n) == 0;
}

/* names: a pattern, a list of them, or NULL for any. */
static bool is_accepted(const json_t *names, const char *granted)
{
    if (names == NULL || json_is_string(names)) {
        return names == NULL || do_overlap(json_string_value(names), granted);
    }
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (is_accepted(json_array_get(names, i), granted)) {
            return true;
        }
    }
    return false;
}

static bool has_grant(const struct gate_check *check, const json_t *signer)
{
    const json_t *grants;

    if (check->need.grant == NULL) {
        return true;
    }
    grants = json_object_get(signer, check->need.grant);
    for (size_t i = 0; i < json_array_size(grants); i++) {
        if (is_accepted(json_object_get(check->gate, check->need.names),
                        json_string_value(json_array_get(grants, i)))) {
            return true;
        }
    }
    return grants == NULL && check->need.is_grant_optional;
}

static bool is_listed(const json_t *list, const char *id)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (bytes_equal_string(json_bytes(json_array_get(list, i)), id)) {
            return true;
        }
    }
    return list == NULL;
}

static bool is_valid(const json_t *signer, uint64_t now_ms)
{
    uint64_t end_ms;

    return !json_is_true(json_object_get(signer, "revoked")) &&
           (clock_parse(json_member_bytes(signer, "notAfter"), &end_ms) != OK || now_ms < end_ms);
}

static void count_signers(struct gate_check *check, json_t *signers)
{
    bool takes_scanners = strcmp(check->need.type, "vulnerabilities") == 0;
    const json_t *signer;
    const char *id;

    json_object_foreach(signers, id, signer)
    {
        const char *pem = json_member_string(signer, "pem");

        if (!is_listed(json_object_get(check->gate, check->need.signers), id) ||
            (json_object_get(signer, "scanner") != NULL && !takes_scanners)) {
            continue;
        }
        check->n_listed++;
        if (!is_valid(signer, check->now_ms)) {
            continue;
        }
        check->n_valid++;
        if (has_grant(check, signer) &&
            (pem == NULL || json_object_get(check->pems, pem) == NULL)) {
            json_object_set_new(check->pems, pem, json_true());
            check->n_able++;
        }
    }
}

/* Why too few signers can sign, as a new string; NULL: enough can. */
static json_t *fault_of_signers(struct gate_check *check)
{
    int64_t min = json_member_int(check->gate, "min", 1);

    check->pems = json_object();
    count_signers(check, json_object_get(check->document, "keys"));
    count_signers(check, json_object_get(check->document, "identities"));
    json_decref(check->pems);
    if ((int64_t)check->n_able >= min) {
        return NULL;
    }
    if (check->n_listed == 0) {
        return json_string("the pipeline's keys are all scanners; add a key or an identity");
    }
    if (check->n_valid == 0) {
        return json_string("all its signers are revoked or expired; add a valid key or identity");
    }
    if (check->n_able > 0) {
        return json_sprintf("min is %d, but only %zu of its signers can count, and each key or "
                            "identity counts once; lower min, or add signers",
                            (int)min, check->n_able);
    }
    if (json_object_get(check->gate, check->need.names) == NULL) {
        return json_sprintf(
            "none of its valid signers has %s; add that list to a key or an identity",
            check->need.grant);
    }
    return json_sprintf("none of its valid signers has %s that match the gate's %s; add them to a "
                        "key or an identity",
                        check->need.grant, field_name(check->need.names));
}

/* --- gates ------------------------------------------------------------------------------------ */

/* The same for the conditions of an attestation gate. */
static json_t *fault_of_conditions(const json_t *gate)
{
    const json_t *conditions = json_object_get(gate, "conditions"), *condition;
    size_t i;

    json_array_foreach(conditions, i, condition)
    {
        if (sbom_is_type(json_member_bytes(gate, "predicateType"))) {
            return json_string("conditions cannot read an SBOM; use a gate of type sbom");
        }
        if (bytes_equal_string(json_member_bytes(condition, "op"), "in") &&
            json_array_size(json_object_get(condition, "value")) == 0) {
            return json_sprintf("the list of condition %zu is empty; add the allowed values",
                                i + 1);
        }
    }
    return NULL;
}

/* Provenance and summaries need a grant, whichever gate reads them. */
static const struct need *need_of_gate(const json_t *gate)
{
    struct bytes type = json_member_bytes(gate, "predicateType");

    if (evidence_type_is_provenance(type)) {
        return need_of(BYTES_LITERAL("provenance"));
    }
    return need_of(bytes_equal_string(type, EVIDENCE_VSA) ? BYTES_LITERAL("vsa")
                                                          : json_member_bytes(gate, "type"));
}

/* id: that of the enclosing gate of type any, for a gate without its own. */
static void warn_gate(struct gate_check check, const char *stage, const char *id, json_t *warnings)
{
    const json_t *gate = check.gate, *parts = json_object_get(gate, "gates");
    const struct need *need = need_of_gate(gate);
    json_t *fault;

    id = json_member_string(gate, "id") != NULL ? json_member_string(gate, "id") : id;
    for (size_t i = 0; i < json_array_size(parts); i++) {
        check.gate = json_array_get(parts, i);
        warn_gate(check, stage, id, warnings);
    }
    if (need == NULL || json_is_false(json_object_get(gate, "signed"))) {
        return;
    }
    check.need = *need;
    fault = fault_of_conditions(gate);
    fault = fault != NULL ? fault : fault_of_signers(&check);
    if (fault != NULL) {
        json_array_append_new(warnings,
                              json_sprintf("stage %s, gate %s: no evidence can satisfy it: %s",
                                           stage, id, json_string_value(fault)));
    }
    json_decref(fault);
}

void lint_evidence(const json_t *document, uint64_t now_ms, json_t *warnings)
{
    const json_t *stage, *gate;
    size_t i, k;

    json_array_foreach(json_object_get(document, "stages"), i, stage)
    {
        json_array_foreach(json_object_get(stage, "gates"), k, gate)
        {
            warn_gate((struct gate_check){.document = document, .gate = gate, .now_ms = now_ms},
                      json_member_string(stage, "name"), "", warnings);
        }
    }
}
