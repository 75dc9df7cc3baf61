#ifndef PROMOTION_GATES_SCAN_JUDGE_H
#define PROMOTION_GATES_SCAN_JUDGE_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* The judgement of one report by the gate "vulnerabilities".
 *
 * The findings of the registry's scanners are blobs, which apply cannot read. If the counts in the
 * row do not show that the image passes, the gate asks a question: its limits, deny, the entries of
 * ignore that count now, the exceptions for the target, and the OpenVEX statements. A node reads
 * the blob and answers with an excerpt: the first thing that the gate refuses, or that there is
 * none, and the exceptions that it used. The row keeps it under the digest of the question for as
 * long as it has these findings. Until then the gate waits. */

struct evidence_case;
struct evidence_fact;
struct scan_record;
struct vex;

/* Fail if the report names more than the gate's settings allow. vex may excuse some. */
void scan_judge(struct evidence_case *one, const struct evidence_fact *fact, struct vex *vex);
/* The same for the result in a row. The case is pending while its excerpt is missing. */
void scan_judge_row(struct evidence_case *one, const struct scan_record *row, struct vex *vex);

/* With this in its input, a gate hands over each question without an excerpt, and goes on to the
 * next. Its outcome then means nothing. The arguments are borrowed for the call. */
struct scan_asker {
    void (*ask)(void *data, const struct scan_record *row, json_t *question,
                const struct digest *digest);
    void *data;
    /* For views, instead of ask: append the result of scan_judge_answer(), and the outcome is
     * valid. If it returns false, the gate waits. */
    bool (*answer)(void *data, const struct scan_record *row, const json_t *question,
                   const struct digest *digest, struct buffer *excerpt);
    /* For views: a scanner's result counts even if the scanner does not cover the repository. */
    bool takes_any_result;
};

/* Append the excerpt that answers a question, at most SCAN_EXCERPT_MAX bytes. Any thread. */
void scan_judge_answer(const json_t *question, const json_t *findings, struct buffer *out);

#endif
