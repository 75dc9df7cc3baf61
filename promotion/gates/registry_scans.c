#include "promotion/gates/registry_scans.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/scan_incomplete.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/promotion.h"
#include "promotion/reports/scan_gaps.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

/* --- where a scanner stands ------------------------------------------------------------------- */

static uint64_t end_of(uint64_t time_ms, uint64_t max_age_ms)
{
    return max_age_ms > 0 ? time_ms + max_age_ms : UINT64_MAX;
}

/* From LEVEL_8 on, a result has to be of the newest database, and that of a limited age. */
static void set_database_limits(const struct gate_input *input,
                                const struct scanner_record *scanner, struct registry_scan *out)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;
    bool is_verified = !replays_below(input->txn, LEVEL_8);

    out->db_max_age_ms = settings->db_max_age_ms == 0 && is_verified ? scanner->database_max_age_ms
                                                                     : settings->db_max_age_ms;
    if (out->db_max_age_ms > 0 && input->now_ms > out->db_max_age_ms) {
        out->database_from_ms = input->now_ms - out->db_max_age_ms;
    }
    if (is_verified && scanner->newest_database_ms > out->database_from_ms) {
        out->database_from_ms = scanner->newest_database_ms;
    }
}

/* The workers may have been upgraded since the result was made, so each request gets one new scan.
 * If that result does not list its gaps either, waiting will not help. */
static bool may_learn_gaps(const struct gate_input *input, const struct kept_result *result)
{
    struct refused_gaps refused;
    json_t *details = NULL;

    if (input->promotion->id.size > 0 && result->time_ms >= input->promotion->created_ms &&
        result->time_ms >= catalog_level_since(input->txn, LEVEL_8)) {
        return false;
    }
    if (json_parse(result->details, EVIDENCE_PACKAGES_MAX, &details, NULL) != OK) {
        details = NULL;
    }
    scan_incomplete_find(input, details, true, &refused);
    json_decref(details);
    return (refused.gaps & SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER)) != 0;
}

/* Also sets the end of the result, and what it needs if it is not current. */
static bool is_current(const struct gate_input *input, const struct scanner_record *scanner,
                       struct registry_scan *scan)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;
    const struct kept_result *result = &scan->row.result;
    uint64_t scan_ends_ms = end_of(stamp_time(input->txn, result->time_ms),
                                   vulnerabilities_scan_age(input->txn, settings));
    uint64_t database_ends_ms = end_of(result->database_ms, scan->db_max_age_ms);

    scan->ends_ms = scan_ends_ms < database_ends_ms ? scan_ends_ms : database_ends_ms;
    if (input->now_ms > scan->ends_ms) {
        scan->need = input->now_ms > database_ends_ms ? NEED_RECENT_DATABASE : NEED_RECENT_SCAN;
    } else if (result->database_ms < scan->database_from_ms) {
        scan->need = NEED_NEWEST_DATABASE;
        scan->ends_ms = scan->database_from_ms;
    } else if (result->time_ms < scanner->lists_from_ms) {
        scan->need = NEED_LAYERS;
        scan->ends_ms = stamp_time(input->txn, scanner->lists_from_ms);
    } else if (scan_awaits_upgrade(input->txn, &scan->row)) {
        scan->need = NEED_REPORT;
        scan->ends_ms = stamp_time(input->txn, catalog_level_since(input->txn, LEVEL_12));
    } else if (may_learn_gaps(input, result)) {
        scan->need = NEED_GAPS;
        scan->ends_ms = stamp_time(input->txn, catalog_level_since(input->txn, LEVEL_8));
    } else {
        return true;
    }
    return false;
}

static enum registry_state read_row(const struct gate_input *input,
                                    const struct scanner_record *scanner,
                                    const struct digest *digest, struct registry_scan *out)
{
    set_database_limits(input, scanner, out);
    if (catalog_scan(input->txn, digest, bytes_of_string(out->scanner), &out->row) != OK) {
        out->row = (struct scan_record){.has_result = false};
    }
    if (out->row.has_result && is_current(input, scanner, out)) {
        return REGISTRY_CURRENT;
    }
    /* A request is worth new tries: the cause may be gone. */
    return out->row.has_failure && (input->promotion->id.size == 0 ||
                                    out->row.failure.time_ms >= input->promotion->created_ms)
               ? REGISTRY_GIVEN_UP
               : REGISTRY_AWAITED;
}

static bool is_covered(const struct gate_input *input, const struct scanner_record *scanner,
                       struct bytes repository, const struct digest *digest)
{
    struct scan_record row;

    return scanner_covers(input->txn, scanner, repository) ||
           (input->asker != NULL && input->asker->takes_any_result &&
            catalog_scan(input->txn, digest, scanner->name, &row) == OK);
}

void registry_scan_find(const struct gate_input *input, const char *scanner,
                        struct bytes repository, const struct digest *digest,
                        struct registry_scan *out)
{
    struct manifest_record manifest;
    struct scanner_record record;

    *out = (struct registry_scan){.scanner = scanner};
    if (catalog_scanner(input->txn, bytes_of_string(scanner), &record) != OK ||
        record.tool == SCANNER_NO_TOOL) {
        out->state = REGISTRY_NO_SCANNER;
    } else if (!is_covered(input, &record, repository, digest)) {
        out->state = REGISTRY_NOT_COVERED;
    } else if (catalog_manifest(input->txn, repository, digest, &manifest) != OK ||
               !manifest_is_runnable(&manifest)) {
        out->state = !replays_below(input->txn, LEVEL_8) &&
                             scope_may_be_image(input->txn, repository, digest)
                         ? REGISTRY_UNREADABLE
                         : REGISTRY_NO_IMAGE;
    } else {
        out->state = read_row(input, &record, digest, out);
    }
}

/* --- judging ---------------------------------------------------------------------------------- */

static void note_gaps(const struct evidence_case *one, const char *scanner, const json_t *details,
                      struct registry_tally *tally)
{
    if (tally->refused.gaps == 0) {
        scan_incomplete_find(one->input, details, true, &tally->refused);
        tally->incomplete = scanner;
    }
}

/* No worker gets such an image, so it counts like a result that has read none of its layers. */
static void judge_unreadable(const struct evidence_case *one, const char *scanner,
                             struct registry_tally *tally)
{
    json_t *gaps = json_array(), *details = json_pack("{s:o}", "incomplete", gaps);

    snprintf(tally->nothing, sizeof tally->nothing,
             "container engines may run it, but %s reads none of its types of layers", scanner);
    scan_gaps_add(gaps, SCAN_GAP_UNKNOWN_LAYERS, tally->nothing);
    note_gaps(one, scanner, details, tally);
    json_decref(details);
}

static void judge_result(struct evidence_case *one, const struct registry_scan *scan,
                         struct vex *vex, struct registry_tally *tally)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    struct evidence_fact fact = {.subject = *one->subject, .details = scan->row.result.details};
    json_t *details = fact_summary(one, &fact);
    const char *nothing = json_member_string(details, "nothing");

    if (details != NULL && !vulnerabilities_accepts(settings->scanners, details)) {
        message_write(tally->note, sizeof tally->note, MESSAGE(SAY_TOOL_UNLISTED, scan->scanner));
    } else if (nothing != NULL) {
        snprintf(tally->nothing, sizeof tally->nothing, "%s", nothing);
        scan_evidence_add_result(one, &scan->row, details);
        note_gaps(one, scan->scanner, details, tally);
    } else {
        note_gaps(one, scan->scanner, details, tally);
        scan_evidence_add_result(one, &scan->row, details);
        one->scanner = scan->scanner;
        scan_judge_row(one, &scan->row, vex);
        one->scanner = NULL;
        one->out->is_by_scanner = one->out->result == GATE_FAIL;
        tally->n_counted++;
    }
    json_decref(details);
}

static void fail_given_up(struct evidence_case *one, const struct registry_scan *scan)
{
    evidence_fail(one, "SCAN_FAILED",
                  MESSAGE(SAY_SCAN_FAILED, scan->scanner, scan->row.failure.cause),
                  MESSAGE(FIX_SCAN_FAILED, one->item->source, one->subject));
    one->out->is_by_scanner = true;
}

void registry_scans_judge(struct evidence_case *one, struct vex *vex, struct registry_tally *out)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    size_t n = one->is_index ? 0 : settings->n_registry;
    struct registry_scan scan;

    *out = (struct registry_tally){.n_counted = 0};
    for (size_t i = 0; i < n && one->out->result == GATE_PASS; i++) {
        registry_scan_find(one->input, settings->registry[i], one->item->source, one->subject,
                           &scan);
        switch (scan.state) {
        case REGISTRY_NO_SCANNER:
            evidence_fail(one, "SCAN_MISSING", MESSAGE(SAY_NO_SCANNER, scan.scanner),
                          MESSAGE(FIX_NO_SCANNER));
            break;
        case REGISTRY_NOT_COVERED:
            message_write(out->note, sizeof out->note, MESSAGE(SAY_NOT_COVERED, scan.scanner));
            break;
        case REGISTRY_NO_IMAGE:
            out->is_no_image = true;
            break;
        case REGISTRY_UNREADABLE:
            judge_unreadable(one, scan.scanner, out);
            break;
        case REGISTRY_AWAITED:
            if (out->n_awaited++ == 0) {
                out->awaited = scan;
            }
            break;
        case REGISTRY_GIVEN_UP:
            fail_given_up(one, &scan);
            break;
        case REGISTRY_CURRENT:
            judge_result(one, &scan, vex, out);
            break;
        }
    }
}

/* --- waiting ---------------------------------------------------------------------------------- */

/* Since the request, the last change of the pipeline, or the end of the last result. */
static uint64_t waits_since(const struct gate_input *input, const struct registry_scan *scan)
{
    const struct promotion *promotion = input->promotion;
    uint64_t since_ms = promotion->id.size > 0 ? promotion->created_ms
                                               : stamp_at(input->txn, input->now_ms);
    struct policy_record policy;

    if (policy_find(input->txn, promotion->pipeline, &policy) == OK && policy.time_ms > since_ms) {
        since_ms = policy.time_ms;
    }
    since_ms = stamp_time(input->txn, since_ms);
    return scan->ends_ms > since_ms ? scan->ends_ms : since_ms;
}

/* From LEVEL_8 on, the full results of a vulnerability scan are stored as blobs. If those
 * blobs are lost, catalog_scan() leaves the result out, and the "vulnerabilities" gate waits for a
 * new scan. */
static bool has_lost_result(const struct evidence_case *one, const char *scanner)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, one->input->txn, one->subject)
    {
        if (bytes_equal_string(row.scanner, scanner)) {
            return scan_is_lost(one->input->txn, &row.result);
        }
    }
    return false;
}

static void describe_result(const struct evidence_case *one, const struct registry_scan *scan,
                            char *text, size_t size)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;

    if (!scan->row.has_result && has_lost_result(one, scan->scanner)) {
        message_write(text, size, MESSAGE(SAY_RESULT_LOST, scan->scanner));
    } else if (!scan->row.has_result) {
        message_write(text, size, MESSAGE(SAY_NOT_SCANNED, scan->scanner));
    } else if (scan->need == NEED_RECENT_DATABASE) {
        message_write(text, size,
                      MESSAGE(SAY_RESULT_OF_OLD_DATABASE, scan->scanner,
                              scan->row.result.database_ms, scan->db_max_age_ms));
    } else if (scan->need == NEED_NEWEST_DATABASE) {
        message_write(text, size,
                      MESSAGE(SAY_NEWER_DATABASE, scan->scanner, scan->row.result.database_ms));
    } else if (scan->need == NEED_LAYERS) {
        message_write(text, size, MESSAGE(SAY_SCANNER_REPLACED, scan->scanner));
    } else if (scan->need == NEED_REPORT) {
        message_write(text, size, MESSAGE(SAY_RESULT_OF_OLD_RELEASE, scan->scanner));
    } else if (scan->need == NEED_GAPS) {
        message_write(text, size, MESSAGE(SAY_GAPS_UNKNOWN, scan->scanner));
    } else {
        message_write(text, size,
                      MESSAGE(SAY_RESULT_OLD, scan->scanner,
                              vulnerabilities_scan_age(one->input->txn, settings)));
    }
}

bool registry_scans_wait(struct evidence_case *one, const struct registry_tally *tally)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    const struct registry_scan *scan = &tally->awaited;
    char state[512];

    if (tally->n_awaited == 0) {
        return false;
    }
    describe_result(one, scan, state, sizeof state);
    if (one->input->now_ms > waits_since(one->input, scan) + settings->deadline_ms) {
        evidence_fail(one, "SCAN_OVERDUE",
                      MESSAGE(SAY_SCAN_OVERDUE, settings->deadline_ms, message_quote(state)),
                      MESSAGE(FIX_SCAN_OVERDUE));
        return true;
    }
    evidence_fail(
        one, "SCAN_WAITING", MESSAGE(SAY_QUOTE, message_quote(state)),
        MESSAGE(scan->need == NEED_RECENT_DATABASE ? FIX_WAIT_FOR_DATABASE : FIX_WAIT_FOR_SCAN));
    one->out->result = GATE_PENDING;
    return true;
}

/* --- too few ---------------------------------------------------------------------------------- */

bool registry_scans_lack(struct evidence_case *one, const struct registry_tally *tally)
{
    size_t n = evidence_signers(one) + tally->n_counted + tally->n_awaited;

    /* Not bare, so that onMissing has no say: it is for what no scanner looks at. */
    if (tally->nothing[0] != '\0') {
        evidence_fail(one, "SCAN_EMPTY", MESSAGE(SAY_RESULT_EMPTY, tally->nothing),
                      MESSAGE(FIX_RESULT_EMPTY));
        one->out->is_by_scanner = true;
    } else if (tally->n_counted + tally->n_awaited > 0) {
        evidence_fail(one, "SCAN_MISSING", MESSAGE(SAY_TOO_FEW_SIGNERS, n, one->rule->min),
                      MESSAGE(FIX_THEN_CONTINUES, MESSAGE(FIX_ATTACH_OTHER_REPORT)));
        registry_scans_add_note(one, tally);
    } else if (tally->is_no_image && n == 0) {
        one->is_bare = true;
        evidence_fail(one, "SCAN_EMPTY", MESSAGE(SAY_NOT_RUNNABLE), MESSAGE(FIX_NOT_RUNNABLE));
        evidence_excuse_missing(one);
    } else {
        return false;
    }
    one->is_lacking = true;
    return true;
}

void registry_scans_add_note(struct evidence_case *one, const struct registry_tally *tally)
{
    message_append_written(one->out->text, sizeof one->out->text, tally->note);
}
