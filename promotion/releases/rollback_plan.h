#ifndef PROMOTION_RELEASES_ROLLBACK_PLAN_H
#define PROMOTION_RELEASES_ROLLBACK_PLAN_H

#include "base/error.h"

/* Turns what a rollback withdraws or restores into the tags that move. This runs in apply. */

struct catalog_txn;
struct promotion;
struct stage;

/* Replaces the items and tags that the last planning has added, and sorts the items. Planning twice
 * gives the same plan. ERROR_CONFLICT with a sentence: it cannot be carried out now. */
enum error rollback_plan_follow(struct catalog_txn *txn, const struct stage *stage,
                                struct promotion *rollback, struct reason *why);

/* ERROR_CONFLICT with a sentence: the same user has rolled back the same image, or to the same
 * chosen revision, with the same reason, so this is probably an old job that runs again. */
enum error rollback_plan_check_repeated(struct catalog_txn *txn, const struct stage *stage,
                                        const struct promotion *rollback, struct reason *why);

#endif
