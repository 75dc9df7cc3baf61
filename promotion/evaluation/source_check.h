#ifndef PROMOTION_EVALUATION_SOURCE_CHECK_H
#define PROMOTION_EVALUATION_SOURCE_CHECK_H

#include <stdbool.h>

/* The check "sources" of a stage with several sources: a promotion waits until each image is
 * in all of them (promotion/gates/presence.h). It is not a gate, so no override applies to it. */

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct stage;

/* Returns false, and leaves *out unchanged, if the check does not apply: the stage has only one
 * source, or the promotion is a rollback or a sync, whose images have entered the stage before. */
bool source_check(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *promotion, struct gate_outcome *out);

#endif
