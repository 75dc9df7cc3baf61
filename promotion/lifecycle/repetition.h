#ifndef PROMOTION_LIFECYCLE_REPETITION_H
#define PROMOTION_LIFECYCLE_REPETITION_H

#include "promotion/record/promotion.h"

/* Recognizes a request that was made before, whatever its idempotency key. CI systems repeat jobs,
 * and a second promotion would collect approvals of its own. These rules run in apply, so a change
 * to them needs a feature level. */

struct catalog_txn;
struct pipeline;

/* The result of a request has one of these letters for each of its stages. */
enum repetition {
    REPETITION_NONE = 'n',
    REPETITION_KEY = 'k',      /* Its idempotency key was used before. */
    REPETITION_OPEN = 'o',     /* The requester's identical promotion is still open. */
    REPETITION_ACHIEVED = 'a', /* The stage already is as requested. */
};

/* Do both bring the same images to the same stage, with the same tags? Who asked, why, and what the
 * tags named before do not count. */
bool promotions_are_identical(const struct promotion *a, const struct promotion *b);
/* Loads the oldest other open promotion that is identical. Release *out with promotion_destroy().
 * Returns false if there is none. */
bool repetition_load_identical(struct catalog_txn *txn, const struct promotion *promotion,
                               struct promotion *out);

/* For views: writes the id of the oldest open promotion that would bring the item's image from its
 * source to its target, under any tags. Returns false if there is none. */
bool repetition_find_bringing(struct catalog_txn *txn, const struct promotion_item *item,
                              char id[PROMOTION_ID_SIZE + 1]);

/* In these functions, request was planned in this transaction, has its requester and its time of
 * creation, and is not stored. They write id only if they return true, which they never do below
 * LEVEL_10. */

/* Finds the open promotion that the request repeats: it has the same requester, plan, reason and
 * answers, and no gate blocks it that would not block a new one. */
bool repetition_find_open(struct catalog_txn *txn, const struct pipeline *pipeline,
                          const struct promotion *request, uint64_t now_ms,
                          char id[PROMOTION_ID_SIZE + 1]);
/* If the request would change nothing, finds the committed promotion that brought its images
 * through the gates; of several, the last one. That promotion has an item with a source of the
 * request, so the requester may see it. */
bool repetition_find_achieved(struct catalog_txn *txn, const struct pipeline *pipeline,
                              const struct promotion *request, uint64_t now_ms,
                              char id[PROMOTION_ID_SIZE + 1]);

#endif
