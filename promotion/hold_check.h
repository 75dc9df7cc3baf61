#ifndef PROMOTION_HOLD_CHECK_H
#define PROMOTION_HOLD_CHECK_H

#include <stdbool.h>
#include <stdint.h>

/* The part of an evaluation that checks freezes and quarantines (promotion/holds.h). They apply
 * whatever the mode of the gates. */

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct stage;

/* Fill in the outcome for a planned promotion to the stage. False: no hold concerns the promotion,
 * and there is no outcome. */
bool hold_check(struct catalog_txn *txn, const struct stage *stage,
                const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out);

#endif
