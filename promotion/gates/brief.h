#ifndef PROMOTION_GATES_BRIEF_H
#define PROMOTION_GATES_BRIEF_H

#include "base/bytes.h"

#include <jansson.h>

/* Outcomes in a few words, for boards and lists. They leave out repositories, which some readers
 * may not see, and remaining seconds, so that they change only with the result. They must never be
 * stored, so that they may change without a feature level. */

struct gate_outcome;
struct gate_input;

/* Add "short" to the view of a gate, and "have" and "want" where known. If the detail of a freeze
 * ends in a count of exemptions, "cause" is the detail without it, and must be hidden like the
 * detail. input->gate NULL: one of the checks that every promotion has. */
void gate_brief(const struct gate_input *input, const struct gate_outcome *outcome, json_t *view);
/* Does the short text for this code name vulnerabilities of the image? It must then be hidden
 * whenever the detail is. */
bool gate_brief_names_findings(struct bytes code);

#endif
