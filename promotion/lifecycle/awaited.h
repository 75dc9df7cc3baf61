#ifndef PROMOTION_LIFECYCLE_AWAITED_H
#define PROMOTION_LIFECYCLE_AWAITED_H

#include "base/bytes.h"

/* Telling approvers that a promotion waits for them, once for each plan. That it waits is only
 * computed, and may come about by time alone, so the leader proposes promotion.await, which writes
 * "promotion.awaiting-approval" into the audit trail and remembers the plan. */

struct catalog_txn;
struct command_id;
struct evaluation;
struct promotion;

/* True if only approvals are missing, and that was not yet said of this plan. A closed window does
 * not count: it says nothing about the images, and approvals should be there when it opens.
 * evaluation: from evaluate_stored(). */
bool awaited_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                    const struct evaluation *evaluation);

/* Fails with ERROR_CONFLICT unless awaited_is_due(). Needs LEVEL_7. */
void command_promotion_await(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes promotion);

#endif
