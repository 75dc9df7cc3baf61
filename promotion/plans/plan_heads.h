#ifndef PROMOTION_PLANS_PLAN_HEADS_H
#define PROMOTION_PLANS_PLAN_HEADS_H

#include "base/error.h"

/* Makes the plan of a promotion show what it would do to the channels now, from LEVEL_12 on. A
 * promotion gets the tags of the channels whose head it would be. A rollback gets the next heads,
 * and all releases that it would withdraw. This runs before each evaluation, so the commit decides.
 */

struct catalog_txn;
struct promotion;
struct promotion_request;
struct stage;

/* For a new plan whose sorted items have their targets and expectations: notes what the request
 * says besides its tags (promotion/record/notes.h). */
void plan_heads_note(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion_request *request, struct promotion *promotion);

/* The items must have their targets. They may be added, dropped and moved in memory. If they
 * change, this sets promotion->has_new_items. ERROR_INVALID or ERROR_CONFLICT with a sentence: an
 * item has no room for a tag, or withdrawing_run() refuses the rollback. */
enum error plan_heads_follow(struct catalog_txn *txn, const struct stage *stage,
                             struct promotion *promotion, struct reason *why);

#endif
