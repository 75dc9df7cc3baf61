#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/severity.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

/* The settings of the gate "vulnerabilities", from its document. */

constexpr uint64_t DEADLINE_DEFAULT_MS = 3600 * 1000;
constexpr size_t SEVERITY_LOW = SEVERITY_UNKNOWN - 1;

static const char *const limit_names[FIX_KINDS] = {"maxFixable", "maxUnfixable", "max"};

static bool is_unlimited(const json_t *value)
{
    return bytes_equal_string(json_bytes(value), UNLIMITED);
}

/* --- limits ----------------------------------------------------------------------------------- */

static const json_t *limit_of(const json_t *gate, size_t kind, size_t severity)
{
    return json_object_get(json_object_get(gate, limit_names[kind]), severity_names[severity]);
}

/* True if this kind does not name the severity, but limits a lower one. A vulnerability without a
 * rating has no rank. It may be critical, and so a limit on such ones implies only that limit.
 * It is at least low, and so only a limit on low ones implies a limit on it. */
static bool is_implied(const json_t *gate, size_t kind, size_t severity)
{
    size_t end = severity == 0 ? SEVERITIES : SEVERITY_UNKNOWN;
    bool limits_lower = severity == SEVERITY_UNKNOWN &&
                        json_is_integer(limit_of(gate, kind, SEVERITY_LOW));

    for (size_t lower = severity + 1; lower < end; lower++) {
        limits_lower = limits_lower || json_is_integer(limit_of(gate, kind, lower));
    }
    return limits_lower && limit_of(gate, kind, severity) == NULL;
}

/* An implied limit never makes a stated one of another kind pointless. So max: {high: 0} with
 * maxUnfixable: {critical: 2} admits two critical vulnerabilities without a fix, and none with one.
 */
static void imply_limits(const json_t *gate, size_t severity, struct scan_limits *limits)
{
    bool is_named[FIX_KINDS], is_zero[FIX_KINDS];

    for (size_t kind = 0; kind < FIX_KINDS; kind++) {
        is_named[kind] = limit_of(gate, kind, severity) != NULL;
        is_zero[kind] = is_implied(gate, kind, severity);
    }
    if (is_zero[ANY_FIX]) {
        is_zero[ANY_FIX] = !is_named[FIXABLE] && !is_named[UNFIXABLE];
        is_zero[FIXABLE] = !is_named[FIXABLE] && is_named[UNFIXABLE];
        is_zero[UNFIXABLE] = !is_named[UNFIXABLE] && is_named[FIXABLE];
    } else if (is_named[ANY_FIX] && is_zero[FIXABLE] && is_zero[UNFIXABLE]) {
        return;
    }
    for (size_t kind = 0; kind < FIX_KINDS; kind++) {
        if (is_zero[kind]) {
            limits->max[kind][severity] = 0;
        }
    }
}

/* Adds the number of limits to *n. */
static enum error parse_limits_of(const struct gate_document *document, enum fixable kind,
                                  struct gate *gate, size_t *n, struct reason *why)
{
    const json_t *object = json_object_get(document->object, limit_names[kind]);
    struct vulnerabilities_settings *out = gate->settings;
    char place[320];
    enum error error = OK;

    snprintf(place, sizeof place, "%s: %s", document->place, field_name(limit_names[kind]));
    if (object != NULL) {
        error = document_check_members(object, place, severity_names, NULL, why);
    }
    for (size_t i = 0; i < SEVERITIES && error == OK; i++) {
        const json_t *value = json_object_get(object, severity_names[i]);

        out->stated.max[kind][i] = -1;
        if (is_unlimited(value)) {
            gate->level = LEVEL_12;
        } else if (json_is_integer(value) && json_integer_value(value) >= 0) {
            out->stated.max[kind][i] = json_integer_value(value);
            ++*n;
        } else if (value != NULL) {
            error = fail(why, ERROR_INVALID, "%s: %s must be a whole number, or " UNLIMITED, place,
                         severity_names[i]);
        }
    }
    return error;
}

static enum error parse_limits(const struct gate_document *document, struct gate *gate,
                               struct reason *why)
{
    struct vulnerabilities_settings *out = gate->settings;
    enum error error = OK;
    size_t n = 0;

    for (size_t kind = 0; kind < FIX_KINDS && error == OK; kind++) {
        error = parse_limits_of(document, (enum fixable)kind, gate, &n, why);
    }
    if (error == OK && n == 0 && out->deny == NULL) {
        return fail(
            why, ERROR_INVALID,
            "%s sets no limit: specify max, such as {\"critical\": 0, \"high\": 3}, or deny",
            document->place);
    }
    out->implied = out->stated;
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        imply_limits(document->object, severity, &out->implied);
    }
    return error;
}

const struct scan_limits *vulnerabilities_limits(struct catalog_txn *txn,
                                                 const struct vulnerabilities_settings *settings)
{
    return catalog_level(txn) >= LEVEL_12 ? &settings->implied : &settings->stated;
}

/* --- ages ------------------------------------------------------------------------------------- */

static enum error parse_age(const struct gate_document *document, const char *key,
                            struct gate *gate, uint64_t *ms, bool *is_stated, struct reason *why)
{
    const json_t *value = json_object_get(document->object, key);

    *is_stated = value != NULL;
    if (is_unlimited(value)) {
        gate->level = LEVEL_12;
        return OK;
    }
    return *is_stated ? gate_duration(document, key, ms, why) : OK;
}

static enum error parse_ages(const struct gate_document *document, struct gate *gate,
                             struct reason *why)
{
    struct vulnerabilities_settings *out = gate->settings;
    enum error error = parse_age(document, "scannedWithin", gate, &out->scanned_within_ms,
                                 &out->states_scanned_within, why);

    return error != OK ? error
                       : parse_age(document, "dbMaxAge", gate, &out->db_max_age_ms,
                                   &out->states_db_max_age, why);
}

uint64_t vulnerabilities_scan_age(struct catalog_txn *txn,
                                  const struct vulnerabilities_settings *settings)
{
    return settings->states_scanned_within || catalog_level(txn) < LEVEL_12
               ? settings->scanned_within_ms
               : SCAN_VALID_MS;
}

/* --- the other settings ----------------------------------------------------------------------- */

static enum error parse_exception(const json_t *object, const char *place, struct exception *out,
                                  struct reason *why)
{
    static const char *const members[] = {"cve", "until", "reason", "by", NULL};
    const char *until = NULL, *reason = NULL;
    enum error error = document_check_members(object, place, members, NULL, why);

    if (error == OK) {
        error = document_string(object, place, "cve", &out->cve, why);
    }
    if (error == OK) {
        error = document_string(object, place, "until", &until, why);
    }
    if (error == OK) {
        error = document_string(object, place, "reason", &reason, why);
    }
    if (error == OK && (out->cve == NULL || until == NULL || reason == NULL ||
                        clock_parse(bytes_of_string(until), &out->until_ms) != OK)) {
        return fail(why, ERROR_INVALID,
                    "%s needs cve, reason, and until: a time such as 2099-01-01T00:00:00Z", place);
    }
    out->reason = reason;
    return error;
}

static enum error parse_ignored(const struct gate_document *document,
                                struct vulnerabilities_settings *out, struct reason *why)
{
    const json_t *list = json_object_get(document->object, "ignore");
    char place[320];
    enum error error = OK;

    if (list != NULL && (!json_is_array(list) || json_array_size(list) > IGNORED_MAX)) {
        return fail(why, ERROR_INVALID, "%s: ignore must be a list of at most %d", document->place,
                    IGNORED_MAX);
    }
    for (; out->n_ignored < json_array_size(list) && error == OK; out->n_ignored++) {
        snprintf(place, sizeof place, "%s: ignore %zu", document->place, out->n_ignored + 1);
        error = parse_exception(json_array_get(list, out->n_ignored), place,
                                &out->ignored[out->n_ignored], why);
    }
    return error;
}

/* Older versions do not know the member. */
static enum error parse_vex(const struct gate_document *document, struct gate *gate,
                            struct vulnerabilities_settings *out, struct reason *why)
{
    enum error error =
        document_list(document->object, document->place, "vex", "texts", &out->vex, why);
    const json_t *name;
    size_t i;

    json_array_foreach(error == OK ? out->vex : NULL, i, name)
    {
        if (!trust_has_signer(document->pipeline, json_string_value(name))) {
            return fail(why, ERROR_INVALID, "%s: vex: \"%.64s\" is not one of the pipeline's keys",
                        document->place, json_string_value(name));
        }
        if (trust_scanner(document->pipeline, json_string_value(name)) != NULL) {
            return fail(why, ERROR_INVALID,
                        "%s: vex: \"%.64s\" is a scanner, which signs only scan results",
                        document->place, json_string_value(name));
        }
    }
    gate->level = out->vex != NULL ? EVIDENCE_REPORTS_LEVEL : 0;
    return error;
}

static enum error parse_gaps(const struct gate_document *document, struct gate *gate,
                             struct vulnerabilities_settings *out, struct reason *why)
{
    const json_t *list = NULL, *name;
    enum error error =
        document_list(document->object, document->place, "allowIncomplete", "reasons", &list, why);
    char known[SCAN_GAP_N * 32] = "";
    enum scan_gap gap;
    size_t i;

    json_array_foreach(error == OK ? list : NULL, i, name)
    {
        if (scan_gap_parse(bytes_of_string(json_string_value(name)), &gap)) {
            out->allowed_gaps |= SCAN_GAP_BIT(gap);
            continue;
        }
        for (gap = 0; gap < SCAN_GAP_N; gap++) {
            snprintf(known + strlen(known), sizeof known - strlen(known), "%s%s",
                     gap > 0 ? ", " : "", scan_gap_names[gap]);
        }
        return fail(why, ERROR_INVALID, "%s: %s: unknown reason \"%.40s\"; allowed here: %s",
                    document->place, field_name("allowIncomplete"), json_string_value(name), known);
    }
    gate->level = list != NULL ? LEVEL_8 : gate->level;
    return error;
}

static bool is_signer(const struct evidence_rule *rule, const char *id)
{
    size_t i = 0;

    while (rule->signers[i] != NULL && strcmp(rule->signers[i], id) != 0) {
        i++;
    }
    return rule->is_any_signer || rule->signers[i] != NULL;
}

/* The registry's scanners among the gate's signers, and the time to wait for them. */
static enum error parse_registry(const struct gate_document *document,
                                 struct vulnerabilities_settings *out, struct reason *why)
{
    enum error error = gate_duration(document, "deadline", &out->deadline_ms, why);
    const json_t *entry;
    const char *id;

    json_object_foreach(json_object_get(document->pipeline, "keys"), id, entry)
    {
        const char *name = trust_scanner(document->pipeline, id);

        if (name != NULL && is_signer(&out->rule, id)) {
            PRE(out->n_registry < TRUST_KEYS_MAX);
            out->registry[out->n_registry++] = name;
        }
    }
    /* Scanners look at the images of an index: no report about the index hides their results. */
    out->rule.is_veto = out->n_registry > 0;
    if (error == ERROR_NOT_FOUND) {
        out->deadline_ms = DEADLINE_DEFAULT_MS;
        return OK;
    }
    if (error == OK && out->n_registry == 0) {
        return fail(why, ERROR_INVALID,
                    "%s: deadline applies only to scanners of this registry, and the gate's "
                    "signers include none",
                    document->place);
    }
    return error;
}

enum error vulnerabilities_parse(const struct gate_document *document, struct gate *gate,
                                 struct reason *why)
{
    struct vulnerabilities_settings *settings = gate->settings = memory_zero(sizeof *settings);
    bool is_every_platform = true;
    enum error error;

    settings->rule.takes_scanners = true;
    error = evidence_rule_parse(document, "signers", &settings->rule, why);
    if (error == OK) {
        error =
            document_list(document->object, document->place, "deny", "texts", &settings->deny, why);
    }
    if (error == OK) {
        error = document_list(document->object, document->place, "scanners", "texts",
                              &settings->scanners, why);
    }
    if (error == OK) {
        error = parse_vex(document, gate, settings, why);
    }
    if (error == OK) {
        error = parse_gaps(document, gate, settings, why);
    }
    if (error == OK) {
        error = parse_ignored(document, settings, why);
    }
    /* These two come after the others that set the gate's level, since theirs is the highest. */
    if (error == OK) {
        error = parse_limits(document, gate, why);
    }
    if (error == OK) {
        error = parse_ages(document, gate, why);
    }
    if (error == OK) {
        error = parse_registry(document, settings, why);
    }
    if (error == OK) {
        error = document_bool(document->object, document->place, "allPlatforms", &is_every_platform,
                              why);
    }
    settings->rule.level = is_every_platform ? EVIDENCE_OF_PLATFORMS : EVIDENCE_OF_ROOT;
    return error;
}
