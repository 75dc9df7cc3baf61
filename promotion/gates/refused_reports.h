#ifndef PROMOTION_GATES_REFUSED_REPORTS_H
#define PROMOTION_GATES_REFUSED_REPORTS_H

/* A scan report that is malformed or too large has no facts, but may name new vulnerabilities. From
 * LEVEL_12 on, it therefore stops the gate "vulnerabilities" until the reports that it should have
 * replaced are replaced by newer ones. These are the reports of its signer and its scanner, as far
 * as it tells them (struct refused_report).
 *
 * Deleting a signed one does not end that. Anyone could have pushed one whose signature was never
 * checked, so that counts only while it is attached. */

struct evidence_case;
struct finding_refusal;

/* Find a refused report that stops the case, whose findings must hold the reports that count. If
 * its input has no gate, as in views, that of any scanner does. *out borrows from the transaction.
 */
bool refused_reports_find(const struct evidence_case *one, struct finding_refusal *out);

/* Call it after all other checks, while the findings hold the reports that count. It fails a case
 * that would pass, or that would leave the decision to the other manifests of an index. */
void refused_reports_check(struct evidence_case *one);

#endif
