#ifndef NODE_API_PROMOTION_AGAIN_H
#define NODE_API_PROMOTION_AGAIN_H

#include <jansson.h>

/* The offer to request a blocked promotion again, with newer images in place of those that fail.
 * Such an image is called a fix, although only the gates of the new request tell whether it is one.
 */

struct access_view;
struct catalog_txn;
struct promotion;
struct promotion_item;
struct stage;

/* {"tag", "digest"} of the fix for an item that fails. NULL: there is none, or the caller may not
 * request the promotion again. The caller owns it. */
json_t *again_fix_json(struct catalog_txn *txn, const struct access_view *access,
                       const struct stage *stage, const struct promotion *promotion,
                       const struct promotion_item *item);
/* Adds "again" to the document of a promotion if one of its "failed_images" has a fix. The caller
 * must be allowed to see all its images. stage may be NULL. */
void again_add(struct catalog_txn *txn, const struct access_view *access, const struct stage *stage,
               const struct promotion *promotion, json_t *document);

#endif
