#ifndef NODE_API_PROMOTION_SIGHT_H
#define NODE_API_PROMOTION_SIGHT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Decides what a caller may see of a promotion, in documents, events, activity and refusals.
 *
 * An image is visible if the caller may pull or promote from its source, or may pull, promote or
 * approve in its target. A text is visible if everything that it is about is visible. That is a
 * recorded fact (promotion/views/topic.h), and is never guessed from the text's words. Without such
 * a fact, a text is about the whole promotion. So is everything that people write into it. */

struct access_view;
struct catalog_txn;
struct exchange;
struct promotion;
struct promotion_item;

/* May the caller see this image of a promotion? */
bool promotion_item_is_visible(const struct access_view *access, const struct promotion_item *item);
/* May the caller see the tags and releases of this target repository? */
bool promotion_target_is_visible(const struct access_view *access, struct bytes target);
/* May the caller see an image in this repository of a first stage? */
bool candidate_image_is_visible(const struct access_view *access, struct bytes repository);
/* May the caller see any of its images? */
bool promotion_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion);
/* May the caller see all of its images? */
bool promotion_is_all_visible(const struct exchange *exchange, struct catalog_txn *txn,
                              const struct promotion *promotion);

/* Replace the texts that the caller may not see in a document with any members of view_promotion(),
 * and then add the current wording of the others (promotion/wording/migrations/remedy.h). Every
 * document with the gates of view_add_briefs() must pass through here. It changes nothing but the
 * document. */
void promotion_hide_texts(struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, json_t *document);
/* The promotion's reason, or a text that says why it is not shown. The caller owns it. */
json_t *promotion_visible_reason(const struct access_view *access,
                                 const struct promotion *promotion);
/* Reduce the data of an event (node/events/event.h) to what the caller may see. Returns false if it
 * has no visible image. */
bool promotion_hide_in_event(const struct access_view *access, json_t *data);
/* The same for the details of an audit record. promotion: the one that the record is about; NULL if
 * there is none, or if it was cut from the history. Returns false if they must not be shown. */
bool promotion_hide_in_details(const struct access_view *access, const struct promotion *promotion,
                               json_t *details);
/* Replace the reason why a decision about the promotion with this id was refused, unless the caller
 * may see it. The thread must not have a transaction open. */
void promotion_hide_refusal(struct exchange *exchange, struct bytes id, enum error error,
                            struct reason *why);

#endif
