#ifndef PROMOTION_PLANS_PLAN_RESTORING_H
#define PROMOTION_PLANS_PLAN_RESTORING_H

#include "base/error.h"

/* A rollback passes only the approvals, so it may only restore what its stage had. Private to
 * promotion/plans/plan.c. */

struct catalog_txn;
struct promotion;
struct stage;

/* For a rollback whose sorted items have their targets. ERROR_INVALID with a sentence: it would
 * bring an image, a tag or a release that the stage did not have. */
enum error plan_restoring_check(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *rollback, struct reason *why);

#endif
