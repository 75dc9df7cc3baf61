#ifndef PROMOTION_RELEASES_ROLLBACK_CHOICE_H
#define PROMOTION_RELEASES_ROLLBACK_CHOICE_H

#include "base/digest.h"
#include "promotion/releases/environment.h"

/* The one answer to "how far does this rollback go?", for the preview. It runs outside of apply. */

struct access_view;
struct promotion;

/* What a user asks for, before it is planned. Everything is borrowed. */
struct rollback_wish {
    const struct pipeline *pipeline;
    const struct stage *stage;
    struct bytes repository; /* Empty: the whole stage. */
    /* The bad release of the repository, by a tag or by the start of its digest with the algorithm.
     * Empty: undo the last change up to the instant `seen`, among the items that is_visible()
     * accepts. */
    struct bytes release;
    struct environment_instant seen;
    bool (*is_visible)(const struct access_view *access, const struct promotion_item *item);
    const struct access_view *access;
    uint64_t revision; /* That the user chose; 0: none. */
    bool deletes_tags;
};

enum rollback_outcome {
    ROLLBACK_POSSIBLE,
    ROLLBACK_FIRST, /* Nothing came before. */
    /* The remaining ones are about a named release. */
    ROLLBACK_ABSENT,
    ROLLBACK_WITHDRAWN,
    ROLLBACK_REPLACED,
    ROLLBACK_MOVING_TAG, /* forward_only: a repetition would name another release. */
};

struct rollback_choice {
    enum rollback_outcome outcome;
    uint64_t revision;    /* To go back to, if that is possible. */
    struct digest digest; /* The named release's; algorithm 0: none. */
    /* The tag gave a new name to an image that was already current, so only that is undone. */
    bool is_retag;
};

/* ERROR_INVALID: the digest fits several releases, or an image that is none. ERROR_NOT_FOUND: the
 * revision was cut from the history. Both come with a sentence. */
enum error rollback_choose(struct catalog_txn *txn, const struct rollback_wish *wish,
                           struct rollback_choice *out, struct reason *why);
/* False if the repository is known to have had only one change. This reads few records. */
bool rollback_may_be_possible(struct catalog_txn *txn, struct bytes repository);

/* Would the open promotion bring the release that the wish names? */
bool rollback_wish_awaits(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *open);
/* Can this wish have led to the promotion? Its plan cannot be made again for a comparison, because
 * the promotion has changed the stage. */
bool rollback_wish_led_to(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *earlier);

#endif
