#ifndef NODE_API_PROMOTION_VISIBLE_H
#define NODE_API_PROMOTION_VISIBLE_H

#include "node/api/promotion/sight.h"

#include <jansson.h>

/* The document of a promotion for one caller, with only what node/api/promotion/sight.h allows. */

struct access_view;
struct catalog_txn;
struct evaluation;
struct exchange;
struct promotion;
struct promotion_item;

/* The same sentence for a promotion that does not exist, and for one that is hidden. */
#define PROMOTION_UNKNOWN "there is no promotion with this id, or it was deleted"

/* Like view_promotion(), but only with visible images. For an open promotion, also the caller's
 * possible actions (node/api/promotion/you.h) and the gates in short. The caller owns it. */
json_t *promotion_visible_view(struct exchange *exchange, struct catalog_txn *txn,
                               const struct promotion *promotion,
                               const struct evaluation *evaluation);
/* In a document's "gates", say who can still approve and where to attach evidence. Everybody sees
 * the names that the pipeline lists, but only administrators see other users and the members of
 * groups. */
void promotion_add_advice(struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, const struct evaluation *evaluation,
                          json_t *document);

/* The version of a visible item's image (node/api/version_tags.h): by its tags in the target, else
 * by those in the source; null if the caller may see none. The caller owns it. */
json_t *promotion_item_version(struct catalog_txn *txn, const struct access_view *access,
                               const struct promotion_item *item);

#endif
