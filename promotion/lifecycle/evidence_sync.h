#ifndef PROMOTION_LIFECYCLE_EVIDENCE_SYNC_H
#define PROMOTION_LIFECYCLE_EVIDENCE_SYNC_H

#include "base/bytes.h"

/* Bringing late attachments to a promotion that lacks evidence. If an earlier stage has attachments
 * of its images that the next stage lacks (promotion/evaluation/evidence_route.h), the leader
 * proposes promotion.sync-evidence. That opens one ordinary sync, in the name of the promotion's
 * requester, which has to pass its stage's gates and holds. Its commit makes the next one due.
 *
 * Promotions from before LEVEL_12 get no such syncs, so that the upgrade commits none of them. */

struct catalog_txn;
struct command_id;
struct dependencies;
struct evaluation;
struct promotion;

/* True if a sync has to be opened for the promotion. It adds the repositories that may change the
 * answer to dependencies. Costs nothing unless the promotion lacks evidence. evaluation: from
 * evaluate_stored(). */
bool evidence_sync_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                          const struct evaluation *evaluation, struct dependencies *dependencies);

/* sync: the id for the new promotion. Fails with ERROR_CONFLICT unless evidence_sync_is_due(), and
 * with ERROR_EXISTS if the id is in use. Needs LEVEL_12. */
void command_promotion_sync_evidence(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, struct bytes promotion, struct bytes sync);

#endif
