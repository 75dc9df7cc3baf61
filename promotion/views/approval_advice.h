#ifndef PROMOTION_VIEWS_APPROVAL_ADVICE_H
#define PROMOTION_VIEWS_APPROVAL_ADVICE_H

#include <jansson.h>

/* Tells users who can approve a promotion, or that nobody can and what to do about it. A gate's
 * "fix" only repeats the pipeline's rule. This advice considers today's accounts, so it must never
 * be stored. */

struct gate_input;

/* Set "people", "lacks_people" and "advice" in the view of a gate that waits for approvals.
 * shows_members: see approvals_find_approvers(). */
void approval_advice_add(const struct gate_input *input, bool shows_members, json_t *gate);

#endif
