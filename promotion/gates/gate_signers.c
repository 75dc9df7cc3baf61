#include "promotion/gates/gate_signers.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/sbom.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* What a type of gate needs of its signers. */
static const struct need {
    const char *type;
    const char *grant;      /* A signer's list of those for whom it may speak; NULL: none. */
    const char *names;      /* The gate's list of those whom it accepts. */
    bool is_grant_optional; /* A signer without that list may speak for all. */
} needs[] = {
    {"signature"},
    {"sbom"},
    {"test-result"},
    {"human-review"},
    {"attestation"},
    {"provenance", "builders", "builderIds"},
    {"vsa", "verifiers", "verifierIds"},
    {"vulnerabilities", "scanners", "scanners", true},
};

struct gate_check {
    const json_t *pipeline, *gate;
    const struct need *need;
    uint64_t now_ms;
    size_t n_listed;  /* The signers that the gate does not exclude by its list or its type. */
    size_t n_granted; /* The listed signers who may sign what the gate asks for. */
    size_t n_able;    /* The granted signers who are neither revoked nor expired. */
    json_t *able;     /* The IDs of the latter as keys, without the scanners. */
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

    if (check->need->grant == NULL) {
        return true;
    }
    grants = json_object_get(signer, check->need->grant);
    for (size_t i = 0; i < json_array_size(grants); i++) {
        if (is_accepted(json_object_get(check->gate, check->need->names),
                        json_string_value(json_array_get(grants, i)))) {
            return true;
        }
    }
    return grants == NULL && check->need->is_grant_optional;
}

static bool is_valid(const json_t *signer, uint64_t now_ms)
{
    uint64_t end_ms;

    return !json_is_true(json_object_get(signer, "revoked")) &&
           (clock_parse(json_member_bytes(signer, "notAfter"), &end_ms) != OK || now_ms < end_ms);
}

static const char *signers_key(const json_t *gate)
{
    return bytes_equal_string(json_member_bytes(gate, "type"), "signature") ? "keys" : "signers";
}

static void count_signers(struct gate_check *check, const char *member)
{
    bool takes_scanners = strcmp(check->need->type, "vulnerabilities") == 0;
    const json_t *listed = json_object_get(check->gate, signers_key(check->gate));
    const json_t *signer;
    const char *id;

    json_object_foreach(json_object_get(check->pipeline, member), id, signer)
    {
        bool is_scanner = json_object_get(signer, "scanner") != NULL;

        if ((listed != NULL && !json_list_has(listed, bytes_of_string(id))) ||
            (is_scanner && !takes_scanners)) {
            continue;
        }
        check->n_listed++;
        if (!has_grant(check, signer)) {
            continue;
        }
        check->n_granted++;
        if (is_valid(signer, check->now_ms)) {
            check->n_able++;
            if (!is_scanner) {
                json_object_set_new(check->able, id, json_true());
            }
        }
    }
}

/* Provenance and summaries need a grant, whichever gate reads them. NULL: it needs no signer. */
static const struct need *need_of_gate(const json_t *gate)
{
    struct bytes type = json_member_bytes(gate, "predicateType");

    if (json_is_false(json_object_get(gate, "signed"))) {
        return NULL;
    }
    if (evidence_type_is_provenance(type)) {
        return need_of(BYTES_LITERAL("provenance"));
    }
    return need_of(bytes_equal_string(type, EVIDENCE_VSA) ? BYTES_LITERAL("vsa")
                                                          : json_member_bytes(gate, "type"));
}

/* The caller releases its member able. */
static struct gate_check check_gate(const json_t *pipeline, const json_t *gate, uint64_t now_ms)
{
    struct gate_check check = {pipeline, gate, need_of_gate(gate), now_ms, .able = json_object()};

    if (check.need != NULL) {
        count_signers(&check, "keys");
        count_signers(&check, "identities");
    }
    return check;
}

json_t *gate_signers_list(const json_t *pipeline, const json_t *gate)
{
    return check_gate(pipeline, gate, 0).able;
}

/* --- faults ----------------------------------------------------------------------------------- */

[[gnu::format(printf, 3, 4)]]
static struct gate_fault fault_of(enum gate_fault_kind kind, const char *remedy, const char *format,
                                  ...)
{
    struct gate_fault fault = {.kind = kind};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(fault.cause.text, sizeof fault.cause.text, format, arguments);
    va_end(arguments);
    snprintf(fault.remedy.text, sizeof fault.remedy.text, "%s", remedy);
    return fault;
}

static struct gate_fault fault_of_too_few(const struct gate_check *check, size_t min)
{
    enum gate_fault_kind kind = check->n_granted >= min ? GATE_FAULT_LAPSED : GATE_FAULT_IMPOSSIBLE;

    if (check->n_listed == 0) {
        return fault_of(kind, "add a key or an identity", "the pipeline's keys are all scanners");
    }
    if (check->n_able > 0) {
        return fault_of(kind, "lower min, or add signers",
                        "min is %zu, but only %zu of its signers can count", min, check->n_able);
    }
    if (check->n_granted > 0) {
        return fault_of(kind, "add a valid key or identity",
                        "all its signers are revoked or expired");
    }
    if (json_object_get(check->gate, check->need->names) == NULL) {
        return fault_of(kind, "add that list to a key or an identity", "none of its signers has %s",
                        check->need->grant);
    }
    return fault_of(kind, "add them to a key or an identity",
                    "none of its signers has %s that match the gate's %s", check->need->grant,
                    field_name(check->need->names));
}

/* A scanner does not make a gate ambiguous: its result is required beside all others. Neither does
 * a signer of a gate that needs all of them. */
static struct gate_fault fault_of_signers(const struct gate_check *check)
{
    size_t min = (size_t)json_member_int(check->gate, "min", 1);
    const char *key = signers_key(check->gate);
    void *first = json_object_iter(check->able);
    struct gate_fault fault;

    if (check->n_able < min) {
        return fault_of_too_few(check, min);
    }
    if (json_object_get(check->gate, key) != NULL || json_object_size(check->able) < 2 ||
        check->n_able == min) {
        return (struct gate_fault){};
    }
    fault = fault_of(GATE_FAULT_UNNAMED, "",
                     "it does not say which of the pipeline's %zu signers it trusts",
                     json_object_size(check->able));
    snprintf(fault.remedy.text, sizeof fault.remedy.text, "list them in the gate, as in %s: [%s]",
             key, json_object_iter_key(first));
    return fault;
}

static struct gate_fault fault_of_conditions(const json_t *gate)
{
    const json_t *conditions = json_object_get(gate, "conditions"), *condition;
    size_t i;

    json_array_foreach(conditions, i, condition)
    {
        if (sbom_is_type(json_member_bytes(gate, "predicateType"))) {
            return fault_of(GATE_FAULT_IMPOSSIBLE, "use a gate of type sbom",
                            "conditions cannot read an SBOM");
        }
        if (bytes_equal_string(json_member_bytes(condition, "op"), "in") &&
            json_array_size(json_object_get(condition, "value")) == 0) {
            return fault_of(GATE_FAULT_IMPOSSIBLE, "add the allowed values",
                            "the list of condition %zu is empty", i + 1);
        }
    }
    return (struct gate_fault){};
}

struct gate_fault gate_signers_fault(const json_t *pipeline, const json_t *gate, uint64_t now_ms)
{
    struct gate_check check = check_gate(pipeline, gate, now_ms);
    struct gate_fault fault = fault_of_conditions(gate);

    if (fault.kind == GATE_FAULT_NONE && check.need != NULL) {
        fault = fault_of_signers(&check);
    }
    json_decref(check.able);
    return fault;
}
