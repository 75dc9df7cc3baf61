#include "promotion/gates/scan_evidence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned QUOTE_MAX = 256; /* Bytes of a reason or of a tool's name. */
constexpr unsigned NAMED_MAX = 5;   /* Exceptions in the gate's sentence. */

static json_t *quote(const char *text)
{
    return text != NULL ? json_of_text(bytes_of(text, strnlen(text, QUOTE_MAX))) : json_null();
}

static json_t *entry_of(const struct promotion_item *item, const struct digest *digest,
                        const char *platform)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:[], s:[], s:i}", "repository",
                     json_of_text(item->target), "image", json_of_digest(&item->root), "digest",
                     json_of_digest(digest), "platform", quote(*platform != '\0' ? platform : NULL),
                     "reports", "exceptions", "exceptions_omitted", 0);
}

static bool has_equal(const json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), value)) {
            return true;
        }
    }
    return false;
}

/* --- one case --------------------------------------------------------------------------------- */

void scan_evidence_begin(struct evidence_case *one)
{
    if (one->input->scans != NULL) {
        one->entry = entry_of(one->item, one->subject, one->platform);
    }
}

void scan_evidence_omit(struct evidence_case *one, size_t n)
{
    json_t *count = json_object_get(one->entry, "exceptions_omitted");

    if (count != NULL) {
        json_integer_set(count, json_integer_value(count) + (json_int_t)n);
    }
}

static void add_reason(const struct gate_input *input, const char *cve, json_t *exception)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;

    for (size_t i = 0; i < settings->n_ignored; i++) {
        const struct exception *ignored = &settings->ignored[i];

        if (input->now_ms < ignored->until_ms && strcmp(ignored->cve, cve) == 0) {
            json_object_set_new(exception, "reason", quote(ignored->reason));
            json_object_set_new(exception, "until", json_of_time(ignored->until_ms));
            return;
        }
    }
}

void scan_evidence_add_exception(struct evidence_case *one, json_t *exception)
{
    json_t *list = json_object_get(one->entry, "exceptions");
    const char *cve = json_member_string(exception, "cve");
    const char *name = json_member_string(exception, "name");

    if (list != NULL && cve != NULL) {
        add_reason(one->input, cve, exception);
    }
    if (list != NULL && name != NULL) {
        json_object_update_new(exception, scan_exception_json(one->input->txn, name));
    }
    if (list != NULL && !has_equal(list, exception)) {
        if (json_array_size(list) < SCAN_EXCEPTIONS_MAX) {
            json_array_append(list, exception);
        } else {
            scan_evidence_omit(one, 1);
        }
    }
    json_decref(exception);
}

/* Before any exception. Null if the report was too large. */
static json_t *counts_of(const json_t *details)
{
    const json_t *all = json_object_get(details, "vulnerabilities");
    json_t *counts = all != NULL ? json_object() : json_null();

    for (size_t i = 0; all != NULL && i < SEVERITIES; i++) {
        size_t n = scan_summary_total(details, i);

        json_object_set_new(counts, severity_names[i], json_integer((json_int_t)n));
    }
    return counts;
}

/* Null if there is no such blob to keep. */
static json_t *findings_of(const struct evidence_case *one, const struct digest *digest)
{
    struct blob_record blob;

    return digest->algorithm != 0 && catalog_blob(one->input->txn, digest, &blob) == OK
               ? json_of_digest(digest)
               : json_null();
}

/* Takes over the report, which has the members that depend on its origin. */
static void add_report(struct evidence_case *one, json_t *report, const json_t *details,
                       unsigned gaps)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    json_t *incomplete = json_array();

    for (enum scan_gap gap = 0; gap < SCAN_GAP_N; gap++) {
        if ((gaps & SCAN_GAP_BIT(gap)) != 0) {
            json_array_append_new(incomplete, json_string(scan_gap_names[gap]));
        }
        if ((gaps & settings->allowed_gaps & SCAN_GAP_BIT(gap)) != 0) {
            scan_evidence_add_exception(one, json_pack("{s:s, s:s}", "kind", "allow_incomplete",
                                                       "id", scan_gap_names[gap]));
        }
    }
    json_object_set_new(report, "tool", quote(json_member_string(details, "scanner")));
    json_object_set_new(report, "counts", counts_of(details));
    json_object_set_new(report, "incomplete", incomplete);
    json_array_append_new(json_object_get(one->entry, "reports"), report);
}

void scan_evidence_add_report(struct evidence_case *one, const struct evidence_fact *fact)
{
    const char *tool, *version;
    json_t *details;

    if (one->entry == NULL) {
        return;
    }
    details = fact_summary(one, fact);
    tool = json_member_string(details, "scanner");
    version = tool != NULL ? strchr(tool, '@') : NULL;
    add_report(one,
               json_pack("{s:o, s:o, s:o, s:o, s:o}", "signer", json_of_text(fact->signer),
                         "tool_version", quote(version != NULL ? version + 1 : NULL), "scanned",
                         quote(json_member_string(details, "time")), "database_time",
                         quote(json_member_string(details, "dbTime")), "findings",
                         findings_of(one, &fact->blob)),
               details, scan_gaps_of(details, false));
    json_decref(details);
}

void scan_evidence_add_result(struct evidence_case *one, const struct scan_record *row,
                              const json_t *details)
{
    const struct kept_result *result = &row->result;

    if (one->entry != NULL) {
        add_report(one,
                   json_pack("{s:o, s:o, s:o, s:o, s:o}", "scanner", json_of_text(row->scanner),
                             "tool_version", json_of_text(result->tool_version), "scanned",
                             stamp_json(one->input->txn, result->time_ms), "database_time",
                             json_of_time(result->database_ms), "findings",
                             findings_of(one, &result->findings)),
                   details, scan_gaps_of(details, true));
    }
}

void scan_evidence_end(struct evidence_case *one, enum case_part part)
{
    json_t *entry = one->entry;

    if (entry == NULL) {
        return;
    }
    if (part == CASE_BY_INDEX) {
        json_object_set_new(entry, "result", json_string("by_index"));
        json_array_clear(json_object_get(entry, "exceptions"));
    } else {
        json_object_set_new(entry, "result", json_string(gate_result_name(one->out->result)));
        if (one->out->result != GATE_PASS) {
            json_object_set_new(entry, "code", json_string(one->out->code));
        }
    }
    if (part != CASE_BY_IMAGES) {
        json_array_append(one->input->scans, entry);
    }
    json_decref(entry);
    one->entry = NULL;
}

/* --- the gate's sentence ---------------------------------------------------------------------- */

/* Add "CVE-2026-1111 (ignore)" and the like to the names, each once. False: some did not fit. */
static bool name_exceptions(const json_t *exceptions, json_t *names)
{
    bool is_whole = true;

    for (size_t i = 0; i < json_array_size(exceptions) && is_whole; i++) {
        const json_t *exception = json_array_get(exceptions, i);
        const char *id = json_member_string(exception, "id");
        const char *kind = json_member_string(exception, "kind");
        json_t *name = id != NULL ? json_sprintf("%s (%s)", id, kind) : json_string(kind);

        if (name != NULL && !has_equal(names, name)) {
            is_whole = json_array_size(names) < NAMED_MAX;
            if (is_whole) {
                json_array_append(names, name);
            }
        }
        json_decref(name);
    }
    return is_whole;
}

void scan_evidence_sum_up(const json_t *entries, struct gate_outcome *out)
{
    size_t n = json_array_size(entries), n_failed = 0, n_excepted = 0;
    json_t *names = json_array();
    char list[GATE_NEXT_SIZE] = "";
    bool is_whole = true;

    for (size_t i = 0; i < n; i++) {
        const json_t *entry = json_array_get(entries, i);
        const json_t *exceptions = json_object_get(entry, "exceptions");

        n_failed +=
            bytes_equal_string(json_member_bytes(entry, "result"), gate_result_name(GATE_FAIL));
        n_excepted += json_array_size(exceptions) > 0;
        is_whole = is_whole && name_exceptions(exceptions, names);
    }
    if (out->result == GATE_FAIL && n_failed > 1) {
        gate_say_more(out, MESSAGE(SAY_IMAGES_FAIL, n_failed, n));
    } else if (gate_result_passes(out->result) && n_excepted > 0) {
        out->item_number = 0; /* The exceptions may be those of any image. */
        for (size_t i = 0; i < json_array_size(names); i++) {
            gate_list_add(list, sizeof list, json_bytes(json_array_get(names, i)));
        }
        gate_say_more(out, MESSAGE(is_whole ? SAY_EXCEPTIONS_USED : SAY_MORE_EXCEPTIONS_USED,
                                   n_excepted, n, list));
    }
    json_decref(names);
}

/* --- all gates -------------------------------------------------------------------------------- */

static void add_other_kinds(const struct gate_input *input)
{
    for (size_t i = 0; i < input->promotion->n_items; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        json_t *entry;

        if (!scope_has_item(input->txn, input->gate, item)) {
            entry = entry_of(item, &item->root, "");
            json_object_set_new(entry, "result", json_string("not_applicable"));
            json_object_set_new(entry, "exceptions", json_pack("[{s:s}]", "kind", "applies_to"));
            json_array_append_new(input->scans, entry);
        }
    }
}

static void add_gate(struct gate_input *input, const struct gate *gate)
{
    size_t first = json_array_size(input->scans);
    struct gate_outcome unused;

    if (gate->kind != &gate_kind_vulnerabilities) {
        return;
    }
    input->gate = gate;
    gate_answer(input, &unused);
    add_other_kinds(input);
    for (size_t i = first; i < json_array_size(input->scans); i++) {
        json_object_set_new(json_array_get(input->scans, i), "gate", json_string(gate->id));
    }
}

json_t *scan_evidence_of(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, uint64_t now_ms)
{
    struct gate_input input = {.txn = txn,
                               .stage = stage,
                               .promotion = promotion,
                               .now_ms = now_ms,
                               .scans = json_array()};

    for (size_t i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        if (gate_applies(txn, stage, gate, promotion)) {
            add_gate(&input, gate);
            for (size_t k = 0; k < gate->n_parts; k++) {
                add_gate(&input, &gate->parts[k]);
            }
        }
    }
    return input.scans;
}
