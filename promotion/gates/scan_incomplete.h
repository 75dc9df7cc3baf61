#ifndef PROMOTION_GATES_SCAN_INCOMPLETE_H
#define PROMOTION_GATES_SCAN_INCOMPLETE_H

#include "base/bytes.h"
#include "promotion/reports/scan_gaps.h"

#include <jansson.h>

/* Incomplete results (promotion/reports/scan_gaps.h) in the gate "vulnerabilities": one passes
 * only if allowIncomplete names each of its gaps. Private to that gate. */

struct evidence_case;
struct gate_input;

struct refused_gaps {
    unsigned gaps;                    /* A set of enum scan_gap; 0: the result may pass. */
    char text[SCAN_GAP_TEXT_MAX + 1]; /* The sentence about the first of them. */
};

/* Find the gaps in the details of a result that the gate does not allow. Below LEVEL_8 there
 * are none. */
void scan_incomplete_find(const struct gate_input *input, const json_t *details,
                          bool is_of_registry, struct refused_gaps *out);

/* Fail the case with SCAN_INCOMPLETE. There must be a gap. author: who made the result. */
void scan_incomplete_fail(struct evidence_case *one, struct bytes author,
                          const struct refused_gaps *refused);

#endif
