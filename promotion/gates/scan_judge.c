#include "promotion/gates/scan_judge.h"

#include "base/assert.h"
#include "base/bytes_trim.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/migrations/former_judge.h"
#include "promotion/gates/scan_answer.h"
#include "promotion/gates/scan_judgement.h"
#include "promotion/gates/vex.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/level.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

/* --- questions -------------------------------------------------------------------------------- */

/* Exceptions only lower the counts, and nothing can be denied in a report without findings. */
static bool do_counts_suffice(const struct gate_input *input, const json_t *summary)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;
    const struct scan_limits *limits = vulnerabilities_limits(input->txn, settings);

    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        size_t n[FIX_KINDS] = {[FIXABLE] = scan_summary_count(summary, severity, true),
                               [UNFIXABLE] = scan_summary_count(summary, severity, false)};

        n[ANY_FIX] = n[FIXABLE] + n[UNFIXABLE];
        if (n[ANY_FIX] > 0 && json_array_size(settings->deny) > 0) {
            return false;
        }
        for (size_t kind = 0; kind < FIX_KINDS; kind++) {
            if (scan_limit_is_exceeded(limits, kind, severity, n[kind])) {
                return false;
            }
        }
    }
    return true;
}

/* See scan_answer.h. */
static json_t *question_of(const struct evidence_case *one, const struct vex *vex)
{
    const struct gate_input *input = one->input;
    const struct vulnerabilities_settings *settings = input->gate->settings;
    const struct scan_limits *in_force = vulnerabilities_limits(input->txn, settings);
    json_t *limits = json_array(), *denied = json_array(), *ignored = json_array();

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        json_array_append_new(limits, json_integer(in_force->max[i / SEVERITIES][i % SEVERITIES]));
    }
    for (size_t i = 0; i < json_array_size(settings->deny); i++) {
        struct bytes id = bytes_trim(json_bytes(json_array_get(settings->deny, i)));

        json_array_append_new(denied, json_sprintf(BYTES_FMT, BYTES_ARG(id)));
    }
    for (size_t i = 0; i < settings->n_ignored; i++) {
        if (input->now_ms < settings->ignored[i].until_ms) {
            json_array_append_new(ignored, json_string(settings->ignored[i].cve));
        }
    }
    return json_pack("{s:o, s:o, s:o, s:o*, s:o*}", "limits", limits, "denied", denied, "ignored",
                     ignored, "accepted",
                     scan_exceptions_for(input->txn, one->item->target, input->now_ms), "vex",
                     vex_question(vex));
}

static int hash_chunk(const char *data, size_t size, void *hasher)
{
    hasher_update(hasher, bytes_of(data, size));
    return 0;
}

static void digest_question(const json_t *text, struct digest *out)
{
    struct hasher hasher;

    hasher_init(&hasher, DIGEST_SHA256);
    CHECK(json_dump_callback(text, hash_chunk, &hasher, JSON_COMPACT | JSON_SORT_KEYS) == 0);
    hasher_peek(&hasher, out);
}

void scan_judge_answer(const json_t *question, const struct scan_report *report, struct buffer *out)
{
    if (report->former != NULL) {
        former_judge_answer(question, bytes_of_string(report->former), out);
    } else {
        scan_answer(question, report, out);
    }
}

/* --- judging ---------------------------------------------------------------------------------- */

/* Returns false if the excerpt is missing. */
static bool judge_by_excerpt(struct evidence_case *one, const struct digest *report,
                             const struct vex *vex)
{
    struct scan_question question = {.report = *report, .text = question_of(one, vex)};
    struct bytes excerpt = BYTES_NONE;
    bool is_settled;

    digest_question(question.text, &question.digest);
    (void)catalog_excerpt(one->input->txn, report, &question.digest, &excerpt);
    is_settled = judgement_settle(one, &question, excerpt);
    json_decref(question.text);
    return is_settled;
}

static void note_unread(struct evidence_case *one, uint64_t arrived_ms)
{
    if (!one->unread.exists || arrived_ms > one->unread.arrived_ms) {
        one->unread = (struct unread_report){true, one->scanner, arrived_ms};
    }
}

static void judge(struct evidence_case *one, const struct evidence_fact *fact, uint64_t arrived_ms,
                  const struct vex *vex)
{
    json_t *summary = fact_summary(one, fact);
    struct digest report;

    if (json_is_true(json_object_get(summary, "isTooLarge"))) {
        evidence_fail(one, "SCAN_TOO_LARGE", MESSAGE(SAY_REPORT_TOO_LARGE, SCAN_REPORT_MAX),
                      MESSAGE(FIX_TOO_MANY_FINDINGS));
    } else if (json_object_get(summary, "vulnerabilities") == NULL) {
        /* The attachment had more reports than its record has room for. Waiting would not help. */
        evidence_fail(one, "SCAN_TOO_LARGE", MESSAGE(SAY_TOO_MANY_FINDINGS),
                      MESSAGE(FIX_TOO_MANY_FINDINGS));
    } else if (!scan_summary_report(summary, &report) ||
               (!do_counts_suffice(one->input, summary) && !judge_by_excerpt(one, &report, vex))) {
        note_unread(one, arrived_ms);
    }
    json_decref(summary);
}

void scan_judge(struct evidence_case *one, const struct evidence_fact *fact, struct vex *vex)
{
    if (catalog_level(one->input->txn) < LEVEL_12) {
        former_judge(one, fact, NULL, vex);
    } else {
        judge(one, fact, evidence_pushed_time(one, fact), vex);
    }
}

void scan_judge_row(struct evidence_case *one, const struct scan_record *row, struct vex *vex)
{
    struct evidence_fact fact = {.subject = *one->subject, .details = row->result.details};

    if (catalog_level(one->input->txn) < LEVEL_12) {
        former_judge(one, &fact, row->result.findings.algorithm != 0 ? row : NULL, vex);
    } else {
        judge(one, &fact, stamp_time(one->input->txn, row->result.time_ms), vex);
    }
}

/* Without allPlatforms, an index and its images make up for each other's lack of reports. */
static bool is_failure_final(const struct evidence_case *one)
{
    bool has_stand_in = one->rule->level == EVIDENCE_OF_ROOT &&
                        (one->is_index || !digest_equal(one->subject, &one->item->root));

    return one->out->result == GATE_FAIL && !(has_stand_in && (one->is_lacking || one->is_unfit));
}

void scan_judge_wait(struct evidence_case *one)
{
    uint64_t created_ms;

    if (!one->unread.exists || is_failure_final(one)) {
        return;
    }
    created_ms = stamp_time(one->input->txn, one->input->promotion->created_ms);
    one->is_lacking = one->is_bare = one->is_unfit = one->out->is_by_scanner = false;
    one->scanner = one->unread.scanner;
    judgement_await(one, one->unread.arrived_ms > created_ms ? one->unread.arrived_ms : created_ms);
    one->scanner = NULL;
}
