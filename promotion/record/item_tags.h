#ifndef PROMOTION_RECORD_ITEM_TAGS_H
#define PROMOTION_RECORD_ITEM_TAGS_H

#include "base/bytes.h"
#include "base/digest.h"

/* Questions about the tags that the items of promotions set. */

struct catalog_txn;
struct promotion;
struct promotion_item;
struct promotion_tag;

/* Borrowed from the item. NULL: the item does not set this tag. */
const struct promotion_tag *item_tag(const struct promotion_item *item, struct bytes name);
/* Add a tag in the order that plans have. The name is borrowed. Returns false if there is no room.
 */
bool item_add_tag(struct promotion_item *item, const struct promotion_tag *tag);
/* Remove the tag at this position. The others keep their order. */
void item_remove_tag(struct promotion_item *item, size_t index);

/* The image that has the tag in the item's target. Algorithm 0: none has. */
struct digest item_tag_now(struct catalog_txn *txn, const struct promotion_item *item,
                           struct bytes tag);
/* Adds a note (promotion/record/notes.h) to an item of the promotion. The tag may be empty. */
void item_add_note(struct promotion *promotion, struct promotion_item *item, char mark,
                   struct bytes tag);

/* Puts the items and their tags in the order of plans. That order does not change the effect of a
 * promotion, so it must not change the plan hash. */
void items_sort(struct promotion *promotion);
/* A digest of all images and tags of the promotion, which shows whether they have changed. */
struct digest items_fingerprint(const struct promotion *promotion);

/* Do both set the same tag in the same repository? */
bool items_share_tag(const struct promotion_item *a, const struct promotion_item *b);
/* Do they also set it to different images? */
bool items_compete(const struct promotion_item *a, const struct promotion_item *b);
/* Does a bring the image of b to the same repository, with all tags of b? */
bool item_includes(const struct promotion_item *a, const struct promotion_item *b);

#endif
