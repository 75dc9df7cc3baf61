#ifndef PROMOTION_HOLDS_HOLD_CHECK_H
#define PROMOTION_HOLDS_HOLD_CHECK_H

#include "base/bytes.h"

#include <stdint.h>

/* The part of an evaluation that checks freezes and quarantines (promotion/holds/holds.h). They
 * apply whatever the mode of the gates. Only an exemption passes a freeze
 * (promotion/holds/override.h). */

struct catalog_txn;
struct gate_outcome;
struct hold;
struct promotion;
struct stage;

/* Find the first hold that stops a planned promotion to the stage, and from which it is not exempt.
 * lifted: the concatenated ids of holds to treat as lifted, usually none. False if there is no such
 * hold. out is borrowed from the transaction. */
bool hold_find_blocking(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms, struct bytes lifted,
                        struct hold *out);
/* Is the hold's id one of these concatenated ids? */
bool hold_is_among(const struct hold *hold, struct bytes ids);

/* Is this an outcome of hold_check()? Its id does not tell, since a gate may have the same one. */
bool hold_is_outcome(const struct gate_outcome *outcome);

/* Fill in the outcome for a planned promotion to the stage. False: no hold concerns the promotion,
 * and there is no outcome. */
bool hold_check(struct catalog_txn *txn, const struct stage *stage,
                const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out);

#endif
