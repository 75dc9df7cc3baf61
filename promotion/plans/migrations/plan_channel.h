#ifndef PROMOTION_PLANS_MIGRATIONS_PLAN_CHANNEL_H
#define PROMOTION_PLANS_MIGRATIONS_PLAN_CHANNEL_H

#include "base/bytes.h"
#include "base/error.h"

/* Adds a stage's channel to the plans of manual and automatic promotions. The rule is in
 * promotion/releases/migrations/stage_channel.h. */

struct catalog_txn;
struct promotion;
struct promotion_item;
struct promotion_request;
struct stage;

/* In each repository, gives the channel to the item that takes it, and expects the image that has
 * it now. The items must be sorted and have their targets. They borrow the tag from the stage. A
 * repository stays as it is if the promotion already sets the channel there, or if its requester
 * has named a channel. ERROR_INVALID with a sentence: the item has no room for another tag. */
enum error plan_channel_add(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_request *request, struct promotion *promotion,
                            struct reason *why);

#endif
