#include "promotion/gates/refused_reports.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

static bool may_be_signed_by(const struct finding_refusal *refusal, struct bytes signer)
{
    struct bytes rest = refusal->report_signers;

    for (ptrdiff_t end; (end = bytes_find(rest, '\n')) >= 0;
         rest = bytes_slice(rest, (size_t)end + 1, rest.size)) {
        if (bytes_equal(bytes_slice(rest, 0, (size_t)end), signer)) {
            return true;
        }
    }
    return refusal->report_signers.size == 0;
}

static bool has_listed_signer(const struct evidence_rule *rule,
                              const struct finding_refusal *refusal)
{
    for (size_t i = 0; rule->signers[i] != NULL; i++) {
        if (may_be_signed_by(refusal, bytes_of_string(rule->signers[i]))) {
            return true;
        }
    }
    return rule->is_any_signer;
}

static bool has_listed_scanner(const struct evidence_case *one,
                               const struct finding_refusal *refusal)
{
    const struct gate *gate = one->input->gate;
    const struct vulnerabilities_settings *settings = gate != NULL ? gate->settings : NULL;
    char scanner[EVIDENCE_CLAIM_MAX + 1];

    snprintf(scanner, sizeof scanner, BYTES_FMT, BYTES_ARG(refusal->report_scanner));
    return settings == NULL || scanner[0] == '\0' ||
           vulnerabilities_accepts_name(settings->scanners, scanner);
}

static bool may_replace(const struct evidence_case *one, const struct finding_refusal *refusal,
                        const struct evidence_fact *fact)
{
    json_t *details = fact_summary(one, fact);
    bool is_same_tool = refusal->report_scanner.size == 0 ||
                        bytes_equal(scan_tool_of(refusal->report_scanner),
                                    scan_tool_of(json_member_bytes(details, "scanner")));

    json_decref(details);
    return is_same_tool && may_be_signed_by(refusal, fact->signer);
}

static bool is_replaced(const struct evidence_case *one, const struct finding_refusal *refusal,
                        uint64_t pushed_ms)
{
    bool has_newer = false;

    for (size_t i = 0; i < one->findings.n_facts; i++) {
        const struct evidence_fact *fact = &one->findings.facts[i];

        if (!may_replace(one, refusal, fact)) {
            continue;
        }
        if (evidence_pushed_time(one, fact) <= pushed_ms) {
            return false;
        }
        has_newer = true;
    }
    return has_newer;
}

static bool stops(const struct evidence_case *one, const struct finding_refusal *refusal)
{
    struct catalog_txn *txn = one->input->txn;
    struct blob_record layer;

    return refusal->report_layer.algorithm != 0 &&
           (refusal->report_signers.size > 0 ||
            findings_are_of(&one->findings, &refusal->evidence)) &&
           has_listed_signer(one->rule, refusal) && has_listed_scanner(one, refusal) &&
           catalog_blob(txn, &refusal->report_layer, &layer) == OK &&
           !is_replaced(one, refusal, stamp_time(txn, layer.created_ms));
}

bool refused_reports_find(const struct evidence_case *one, struct finding_refusal *out)
{
    const struct gate_input *input = one->input;
    struct evidence_finding finding;
    struct unpacker in;

    FINDING_FOR_EACH (finding, input->txn, one->subject, &input->stage->trust, input->now_ms) {
        unpack_start(&in, finding.refusals);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            finding_refusal_unpack(&in, out);
            CHECK(unpack_status(&in) == OK);
            out->evidence = finding.evidence;
            if (stops(one, out) &&
                finding_counts(input->txn, &one->findings, one->subject, &finding)) {
                return true;
            }
        }
    }
    return false;
}

void refused_reports_check(struct evidence_case *one)
{
    bool is_left_to_others = (one->is_lacking || one->is_unfit) &&
                             (one->is_index || !digest_equal(one->subject, &one->item->root));
    struct finding_refusal refusal;

    if (catalog_level(one->input->txn) < LEVEL_12 ||
        (!gate_result_passes(one->out->result) && !is_left_to_others) ||
        !refused_reports_find(one, &refusal)) {
        return;
    }
    one->is_lacking = one->is_bare = one->is_unfit = false;
    one->is_cause_named = true;
    evidence_fail(
        one, "SCAN_REFUSED", MESSAGE(SAY_REPORT_REFUSED, &refusal.evidence, refusal.text),
        MESSAGE(refusal.report_signers.size > 0 ? FIX_REPORT_REFUSED : FIX_ATTACHMENT_UNREADABLE));
}
