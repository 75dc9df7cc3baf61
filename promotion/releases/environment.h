#ifndef PROMOTION_RELEASES_ENVIRONMENT_H
#define PROMOTION_RELEASES_ENVIRONMENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

/* The contents of a stage, now or at any instant in the past, reconstructed from the history of its
 * tags. */

struct pipeline;
struct promotion_item;
struct stage;

/* An instant by time or by log index; is_now overrides both. */
struct environment_instant {
    bool is_now;
    uint64_t time_ms; /* 0: by index. */
    uint64_t index;
};

#define ENVIRONMENT_NOW ((const struct environment_instant){.is_now = true})

/* Had the command with this time and log index been applied at the instant? */
bool environment_has_reached(const struct environment_instant *instant, uint64_t time_ms,
                             uint64_t index);

/* The moment when the stage reached this revision: the commit of its revision-th promotion.
 * ERROR_NOT_FOUND with a sentence. */
enum error environment_of_revision(struct catalog_txn *txn, const struct pipeline *pipeline,
                                   const struct stage *stage, uint64_t revision,
                                   struct environment_instant *out, struct reason *why);

constexpr uint64_t ENVIRONMENT_REVISION_UNKNOWN =
    UINT64_MAX; /* The promotions of that time were cut. */
/* The revision of the stage at that instant; 0 if nothing had been promoted to it. */
uint64_t environment_revision(struct catalog_txn *txn, const struct pipeline *pipeline,
                              const struct stage *stage, const struct environment_instant *instant);

struct environment_part {
    const struct stage *stage;
    struct environment_instant instant;
    struct bytes only;                        /* One repository; empty: all. */
    struct bytes after_repository, after_tag; /* Begin after this tag; empty: at the start. */
};

/* ERROR_NOT_FOUND with a sentence: tags that the part had at its instant may have been cut from
 * the history. Those whose images are still there never are. */
enum error environment_check_kept(struct catalog_txn *txn, const struct environment_part *part,
                                  struct reason *why);

/* The part's first repository after last (empty: of all) that has ever had a tag. Borrowed from the
 * transaction or the part; empty: there is none. */
struct bytes environment_next_repository(struct catalog_txn *txn,
                                         const struct environment_part *part, struct bytes last);

struct environment_tag {
    struct bytes repository;
    struct tag_interval interval; /* With the tag's name, and the image that it named. */
};
/* Every tag that existed in that part of the stage at its instant, by repository and tag. Tags that
 * name attachments (tag schemes) are left out. Borrowed from the transaction. */
#define ENVIRONMENT_FOR_EACH(tag, txn, part)                                                       \
    WALK_FOR_EACH (tag, environment_walk, environment_walk(txn, part))
struct environment_walk {
    /* Private. */
    struct catalog_txn *txn;
    struct environment_part part;
    struct bytes repository; /* Empty: the walk is over. */
    struct table_cursor intervals;
};
struct environment_walk environment_walk(struct catalog_txn *txn,
                                         const struct environment_part *part);
bool environment_walk_next(struct environment_walk *walk, struct environment_tag *out);
void environment_walk_close(struct environment_walk *walk);

/* Is the instant within the interval? */
bool environment_is_at(const struct tag_interval *interval,
                       const struct environment_instant *instant);
/* Did the tag exist at the instant? */
bool environment_had_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                         const struct environment_instant *instant);
/* For a tag of today that environment_had_tag() does not find: is it older than the instant, and
 * may its history of that time have been cut? */
bool environment_lost_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                          const struct environment_instant *instant);

/* Does a tag of today name the image, other than one of an attachment? */
bool image_has_tag(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* True if a promotion ever put the item's image under a tag of its target. */
bool stage_ever_had(struct catalog_txn *txn, const struct promotion_item *item);

#endif
