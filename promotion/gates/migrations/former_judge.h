#ifndef PROMOTION_GATES_MIGRATIONS_FORMER_JUDGE_H
#define PROMOTION_GATES_MIGRATIONS_FORMER_JUDGE_H

#include "base/bytes.h"

#include <jansson.h>

/* How the gate "vulnerabilities" judges a report below LEVEL_12, where reports have the form of
 * promotion/reports/migrations/former_report.h. Logs are replayed with this, and members of the
 * last release judge the same entries, so none of its results may change. */

struct evidence_case;
struct evidence_fact;
struct scan_record;
struct vex;

/* row: the fact's details are the summary of this row's blob, and the row keeps the excerpts; NULL:
 * the details are all that there is. The case is pending while an excerpt is missing. */
void former_judge(struct evidence_case *one, const struct evidence_fact *fact,
                  const struct scan_record *row, struct vex *vex);

/* Append the excerpt that answers a question of former_judge() about a row's blob. Any thread. */
void former_judge_answer(const json_t *question, struct bytes blob, struct buffer *out);

#endif
