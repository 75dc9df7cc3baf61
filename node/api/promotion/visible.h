#ifndef NODE_API_PROMOTION_VISIBLE_H
#define NODE_API_PROMOTION_VISIBLE_H

#include "base/bytes.h"

#include <jansson.h>

/* The parts of a promotion that a caller may see: images in repositories from which the caller may
 * pull or promote, or into which the caller may promote or approve. Other images of the same
 * promotion are left out, and texts that name them are replaced. */

struct access_view;
struct catalog_txn;
struct evaluation;
struct exchange;
struct promotion;
struct promotion_item;

/* The same sentence for a promotion that does not exist, and for one that is hidden. */
#define PROMOTION_UNKNOWN "there is no promotion with this id, or it was deleted"

/* May the caller see this image of a promotion? */
bool promotion_item_is_visible(const struct access_view *access, const struct promotion_item *item);
/* May the caller see any of its images? */
bool promotion_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion);
/* May the caller see all of its images? */
bool promotion_is_all_visible(const struct exchange *exchange, struct catalog_txn *txn,
                              const struct promotion *promotion);
/* May the caller see an image in this repository of a first stage? */
bool candidate_image_is_visible(const struct access_view *access, struct bytes repository);
/* Like view_promotion(), but only with visible images. For an open promotion, also the caller's
 * possible actions (node/api/promotion/you.h) and the gates in short. The caller owns it. */
json_t *promotion_visible_view(struct exchange *exchange, struct catalog_txn *txn,
                               const struct promotion *promotion,
                               const struct evaluation *evaluation);
/* In a document's "gates", say who can still approve. Everybody sees the names that
 * the pipeline lists, but only administrators see other users and the members of groups. */
void promotion_add_approvers(struct exchange *exchange, struct catalog_txn *txn,
                             const struct promotion *promotion, const struct evaluation *evaluation,
                             json_t *document);
/* In a document's "summary" and "gates", replace texts that name images hidden from the caller. */
void promotion_hide_texts(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, json_t *document);

/* The version of a visible item's image (node/api/version_tags.h): by its tags in the target, else
 * by those in the source; null if the caller may see none. The caller owns it. */
json_t *promotion_item_version(struct catalog_txn *txn, const struct access_view *access,
                               const struct promotion_item *item);

#endif
