#ifndef PROMOTION_RELEASES_ROLLBACK_PREVIEW_H
#define PROMOTION_RELEASES_ROLLBACK_PREVIEW_H

#include "base/digest.h"
#include "promotion/releases/environment.h"

/* Turns what a user wants to roll back into the contents of a request. It runs outside of apply. */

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
    ROLLBACK_REPLACED,   /* From LEVEL_12 on, only if its image was deleted too. */
    ROLLBACK_MOVING_TAG, /* forward_only: a repetition would name another release. */
};

struct rollback_choice {
    enum rollback_outcome outcome;
    uint64_t revision;    /* To go back to, if that is possible. */
    struct digest digest; /* The named release's; algorithm 0: none. */
    /* The tag gave a new name to an image that was already current, so only that is undone. */
    bool is_retag;
    /* From LEVEL_12 on, a request only has to say what is bad, unless it goes to a revision that
     * the user chose, or undoes a rollback. rollback_predict() then shows what it would do, and the
     * revision may be 0. */
    bool is_predicted;
    char name[DIGEST_TEXT_MAX]; /* For `release` in that request. Empty: none was named. */
};

/* ERROR_INVALID: the digest fits several releases, or an image that is none. ERROR_NOT_FOUND: the
 * revision was cut from the history. Both come with a sentence. */
enum error rollback_choose(struct catalog_txn *txn, const struct rollback_wish *wish,
                           struct rollback_choice *out, struct reason *why);

/* is_restored: it becomes current again; otherwise it is withdrawn. */
typedef void (*rollback_visit)(void *data, const struct digest *digest, bool is_restored);
/* Visit once each image of a repository whose state a rollback to the instant changes.
 * ERROR_MANIFEST_UNKNOWN with a sentence: it would withdraw what the repository has now, and none
 * of the releases of that time is left. */
enum error rollback_find_releases(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant, rollback_visit visit,
                                  void *data, struct reason *why);

/* For a choice with is_predicted: the items that the rollback would have in one repository, which
 * they borrow. since_ms: the time of the choice's revision. Returns false if it would leave the
 * main channel without a head. Call promotion_destroy() in any case. */
bool rollback_predict(struct catalog_txn *txn, const struct rollback_wish *wish,
                      const struct rollback_choice *choice, struct bytes repository,
                      uint64_t since_ms, struct promotion *out);

/* Would the open promotion bring the release that the wish names? */
bool rollback_wish_awaits(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *open);
/* Can this wish have led to the promotion? Its plan cannot be made again for a comparison, because
 * the promotion has changed the stage. */
bool rollback_wish_led_to(struct catalog_txn *txn, const struct rollback_wish *wish,
                          const struct promotion *earlier);

/* --- for promotion/releases/migrations/ ------------------------------------------------------- */

/* Empty if the release is named by its digest. */
struct bytes rollback_wish_tag(const struct rollback_wish *wish);
/* Finds the last image with the wish's name, also if its tag was deleted, and when it got the name.
 * *digest must start as zeros. Returns true if the name has stood for several images.
 * ERROR_INVALID from rollback_check_digest(): it is a digest that names no single release. */
bool rollback_find_image(struct catalog_txn *txn, const struct rollback_wish *wish,
                         struct digest *digest, uint64_t *named_ms);
enum error rollback_check_digest(struct catalog_txn *txn, const struct rollback_wish *wish,
                                 bool is_several, bool is_known, struct reason *why);

#endif
