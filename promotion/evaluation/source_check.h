#ifndef PROMOTION_EVALUATION_SOURCE_CHECK_H
#define PROMOTION_EVALUATION_SOURCE_CHECK_H

/* The check "sources". A promotion waits while one of its images is withdrawn in a source of its
 * stage. With several sources, it also waits until each image is in all of them
 * (promotion/releases/presence.h). It is not a gate, so no override applies to it. */

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct stage;

/* Returns false if there is no outcome to show: the stage has only one source and nothing is
 * withdrawn there, or the promotion is a rollback or a sync, whose images were in the stage before.
 */
bool source_check(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *promotion, struct gate_outcome *out);

#endif
