#ifndef PROMOTION_RELEASES_RELEASES_H
#define PROMOTION_RELEASES_RELEASES_H

#include "base/bytes.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/withdrawals.h"

/* The one answer to "which releases does this repository have?". Views, gates, retention and
 * rollbacks all ask here, and none of them derives an answer of its own from tags. From LEVEL_12
 * on, the list has the head that the ledger has decided (promotion/releases/ledger.h).
 *
 * A promotion-only stage stores the list at each change (promotion/releases/list_changes.h). Tags
 * that no stored list covers are replayed through the same rules (promotion/releases/replay.h).
 * Those are all tags of a stage that accepts pushes, and tags from before LEVEL_9. */

struct stage;

/* It takes about 40 KB. */
struct releases {
    struct catalog_txn *txn;
    const struct stage *stage; /* NULL: the repository is in none. */
    struct bytes repository;
    struct environment_instant instant;
    struct release_list list; /* The current releases. */
    struct withdrawals withdrawals;
};

/* Read the releases at an instant, such as ENVIRONMENT_NOW. The stage and the name are borrowed
 * until releases_close(). It reads at most a few thousand records, except for an earlier instant
 * without a stored list, for which it reads the history of all the repository's tags. */
void releases_open(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                   const struct environment_instant *instant, struct releases *out);
/* Like releases_open(), but the list stays empty. It serves questions about single tags. */
void releases_open_empty(struct catalog_txn *txn, const struct stage *stage,
                         struct bytes repository, const struct environment_instant *instant,
                         struct releases *out);
/* Like releases_open_empty() for now, but with the list that was stored last. It is not verified,
 * so it serves only releases_name_of(), and costs one lookup. */
void releases_open_stored(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, struct releases *out);
/* Like releases_open() for now, but from the tags alone, in the order of their dates. */
void releases_open_replayed(struct catalog_txn *txn, const struct stage *stage,
                            struct bytes repository, struct releases *out);
void releases_close(struct releases *releases);

enum release_state { RELEASE_CURRENT, RELEASE_REPLACED, RELEASE_WITHDRAWN };

/* The state of an image that has or had a tag in the repository. */
enum release_state releases_state_of(struct releases *releases, const struct digest *digest);
/* "current", "replaced" or "withdrawn". */
const char *release_state_name(enum release_state state);

/* The version of any image of the repository, borrowed from the list or the transaction. Empty: it
 * has none. */
struct bytes releases_version_of(const struct releases *releases, const struct digest *digest);
/* Write the version that the item's release would have in its target. Empty: it would have none. */
void releases_version_after(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char out[TAG_MAX_SIZE + 1]);
/* The tag with a commit ID that the image got last, unless a rollback has undone that. It is
 * borrowed from the transaction. Empty: the image has none. */
struct bytes releases_commit_tag_of(const struct releases *releases, const struct digest *digest);
/* The name of an image in all views and messages. That is the version that the list has recorded,
 * or else the one that its tags gave it, or else its last commit ID, or else a tag with a digit.
 * The given tags are those with which a promotion names it. The result is borrowed from them, the
 * list or the transaction. Empty: the image has only tags such as "latest". */
struct bytes releases_name_of(const struct releases *releases, const struct digest *digest,
                              const struct bytes *tags, size_t n_tags);
/* Is the tag, which names this image, a channel of the stage, or a major tag such as 1? */
enum tag_role releases_role_of(const struct releases *releases, struct bytes tag,
                               const struct digest *digest);

/* Change releases->list as the commit of this planned promotion at time_ms would, by its items for
 * this repository. Nothing is stored. Returns false if it would change nothing. */
bool releases_advance(struct releases *releases, const struct promotion *promotion,
                      uint64_t time_ms);

/* --- for the files of promotion/releases/ ----------------------------------------------------- */

/* Complete an entry that has its digest and its tags with their earlier images. Returns false if
 * the image had no tag at the instant. */
bool releases_complete_entry(const struct releases *releases, struct release_entry *entry);
/* Let the items of a promotion enter their lines. Returns false if that changes nothing. */
bool releases_enter_items(struct releases *releases, const struct promotion *promotion,
                          uint64_t time_ms);
/* Drop from the list what the tags and withdrawals of today contradict. */
void releases_verify(struct releases *releases);

#endif
