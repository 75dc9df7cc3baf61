#ifndef PROMOTION_APPROVAL_ADVICE_H
#define PROMOTION_APPROVAL_ADVICE_H

#include <jansson.h>
#include <stdbool.h>

/* Tells users who can approve a promotion, or that nobody can and what to do about it. A gate's own
 * advice is stored, and only repeats the pipeline's rule. This advice considers today's accounts,
 * so it must never be stored. */

struct gate_input;

/* Set "people" and "lacks_people" in the view of a gate that waits for approvals, and replace its
 * "fix". If the document's "summary" quotes that fix, it is replaced there too. shows_members:
 * see approvals_find_approvers(). */
void approval_advice_add(const struct gate_input *input, bool shows_members, json_t *gate,
                         json_t *document);

#endif
