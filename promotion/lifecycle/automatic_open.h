#ifndef PROMOTION_LIFECYCLE_AUTOMATIC_OPEN_H
#define PROMOTION_LIFECYCLE_AUTOMATIC_OPEN_H

#include "base/error.h"
#include "promotion/record/promotion.h"

/* What becomes of an automatic request in apply, whether it comes from a push, a promotion or a
 * remote. From LEVEL_9 on, one build is one promotion: a later tag joins the open promotion
 * of its image as a new plan. If the image has entered already, the request is a follow-up, which
 * repeats the image's version tag. Below that level, each request opens a promotion. */

struct command_context;
struct pipeline;
struct promotion_request;

struct automatic_opening {
    struct bytes id, key, requester; /* For a new promotion. */
    /* Out: the new promotion, or the one that has the tags now. Empty: an image is withdrawn, and
     * the audit trail says so. */
    char result[PROMOTION_ID_SIZE + 1];
};

/* The errors are those of apply_open(). */
enum error automatic_open(const struct command_context *context, const struct pipeline *pipeline,
                          const struct promotion_request *request,
                          struct automatic_opening *opening, struct reason *why) MUST_USE;

/* Returns true, with a sentence, if the item's image is withdrawn in its source or its target. It
 * reads only these three members of the item, and is never true below LEVEL_9. */
bool automatic_is_withdrawn(struct catalog_txn *txn, const struct promotion_item *item,
                            struct reason *why);

#endif
