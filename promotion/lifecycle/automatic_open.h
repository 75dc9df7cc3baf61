#ifndef PROMOTION_LIFECYCLE_AUTOMATIC_OPEN_H
#define PROMOTION_LIFECYCLE_AUTOMATIC_OPEN_H

#include "base/error.h"
#include "promotion/record/promotion.h"

/* What becomes of an automatic request in apply, whether it comes from a push, a promotion or a
 * remote. From LEVEL_9 on, one build is one promotion: a later tag joins the open promotion
 * of its image as a new plan. If the image has entered already, the request is a follow-up. Below
 * that level, each request opens a promotion.
 *
 * From LEVEL_11 on, the request first loses its withdrawn images. A hotfix leaves its channels to a
 * higher version (promotion/plans/plan_heads.h). */

struct command_context;
struct pipeline;
struct promotion_request;
struct stage;

struct automatic_opening {
    struct bytes id, key, requester, origin; /* For a new promotion. */
    /* Out: the new promotion, or the one that has the tags now. Empty: the request was left out,
     * and the audit trail says why. */
    char result[PROMOTION_ID_SIZE + 1];
};

/* The errors are those of apply_open(). */
enum error automatic_open(const struct command_context *context, const struct pipeline *pipeline,
                          const struct promotion_request *request,
                          struct automatic_opening *opening, struct reason *why);

/* Returns true, with a sentence, if the item's image is withdrawn in its source or its target. With
 * forward_only, a withdrawal in the target does not count against a new name, which has to be among
 * the item's tags. It is never true below LEVEL_9. */
bool automatic_is_withdrawn(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, struct reason *why);

#endif
