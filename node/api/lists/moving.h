#ifndef NODE_API_LISTS_MOVING_H
#define NODE_API_LISTS_MOVING_H

#include "base/bytes.h"

#include <jansson.h>

/* The open promotions of a pipeline that the caller may see, by target repository. A promotion is
 * only evaluated when the caller asks for one of its targets. */

struct catalog_txn;
struct exchange;
struct moving;
struct pipeline;
struct promotion_item;

/* Valid while the transaction is open; borrows the pipeline. */
struct moving *moving_open(struct exchange *exchange, struct catalog_txn *txn,
                           const struct pipeline *pipeline);
void moving_close(struct moving *moving);

/* An object whose keys are the target repositories of images that the caller may see, latest
 * request first. Borrowed. */
json_t *moving_targets(const struct moving *moving);
/* Does one of the promotions lead to the repository? */
bool moving_leads_to(const struct moving *moving, struct bytes target);
/* The member "promotions" of a cell of the board; the caller owns it. */
json_t *moving_into(struct moving *moving, struct bytes target);
/* Adds "rejection" to a cell of the board, for the last rejected promotion of this image into the
 * item's target. The caller must be allowed to pull from that target. */
void moving_add_rejection(struct moving *moving, const struct promotion_item *item, json_t *cell);

#endif
