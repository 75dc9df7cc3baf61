#ifndef PROMOTION_GATES_SCAN_ANSWER_H
#define PROMOTION_GATES_SCAN_ANSWER_H

#include "base/bytes.h"

#include <jansson.h>

/* Judges the findings of a report, outside of apply (scan_judge.h). A question is
 *
 *   {"limits": [by kind and severity], "denied": ["CVE-..", ..], "ignored": ["CVE-..", ..],
 *    "accepted": scan_exceptions_for(), "vex": vex_question()}
 *
 * and may lack the last two. A denied finding is refused even if it is exempt. Any other finding is
 * not counted if it is exempt under each of its package URLs and in each of its modules, by ignore,
 * OpenVEX or exceptions, alone or together. */

struct scan_report;

/* Append the excerpt. Pure, for any thread. */
void scan_answer(const json_t *question, const struct scan_report *report, struct buffer *out);

#endif
