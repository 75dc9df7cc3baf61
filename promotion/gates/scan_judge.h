#ifndef PROMOTION_GATES_SCAN_JUDGE_H
#define PROMOTION_GATES_SCAN_JUDGE_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* The judgement of one report by the gate "vulnerabilities".
 *
 * A report is a blob (promotion/reports/scan_report.h), which apply cannot read. If the counts in
 * its summary do not show that the image passes, the gate asks a question: its limits, deny, the
 * entries of ignore that count now, the exceptions for the target, and the OpenVEX statements. A
 * node reads the blob and answers with an excerpt: the first thing that the gate refuses, or that
 * there is none, and the exceptions that it used. The catalog keeps it under the digests of the
 * report and the question (promotion/record/scan_excerpts.h). Until then the gate waits. */

struct evidence_case;
struct evidence_fact;
struct scan_record;
struct scan_report;
struct vex;

/* Fail if the report names more than the gate's settings allow. vex may excuse some. If the excerpt
 * is missing, the case only notes that, so that other reports can still fail it. */
void scan_judge(struct evidence_case *one, const struct evidence_fact *fact, struct vex *vex);
/* The same for the result in a row. */
void scan_judge_row(struct evidence_case *one, const struct scan_record *row, struct vex *vex);
/* At the end of a case: let it wait if a report could not be judged yet, unless it fails anyway. */
void scan_judge_wait(struct evidence_case *one);

struct scan_question {
    struct digest report; /* The blob to read. */
    struct digest digest; /* The digest of the text. */
    json_t *text;
    /* Only below LEVEL_12, where the row keeps the excerpt (command_scan_excerpt()); else NULL. */
    const struct scan_record *row;
};

/* With this in its input, a gate hands over each question without an excerpt, and goes on to the
 * next. Its outcome then means nothing. The question is borrowed for the call. */
struct scan_asker {
    void (*ask)(void *data, const struct scan_question *question);
    void *data;
    /* For views, instead of ask: append the result of scan_judge_answer(), and the outcome is
     * valid. If it returns false, the gate waits. */
    bool (*answer)(void *data, const struct scan_question *question, struct buffer *excerpt);
    /* For views: a scanner's result counts even if the scanner does not cover the repository. */
    bool takes_any_result;
};

/* Append the excerpt that answers the text of a question, at most SCAN_EXCERPT_MAX bytes
 * (store/catalog/scans/scans.h). It takes time for a large report. Any thread. */
void scan_judge_answer(const json_t *question, const struct scan_report *report,
                       struct buffer *out);

#endif
