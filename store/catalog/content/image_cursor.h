#ifndef STORE_CATALOG_CONTENT_IMAGE_CURSOR_H
#define STORE_CATALOG_CONTENT_IMAGE_CURSOR_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

/* The walk over the manifests of one image in a repository. It is depth first: each index comes
 * before its children, and these come in their order.
 *
 *     image_cursor_open(&cursor, txn, repository, root, 0);
 *     while (image_cursor_next(&cursor)) {
 *         use(&cursor.at->digest, &cursor.at->record);
 *     }
 *     error = image_cursor_close(&cursor, why);
 *
 * The catalog can hold images beyond the limits: those from before LEVEL_8, and those whose
 * indexes arrived before their children (in remotes, or with allow_sparse). A request may also have
 * spent its budget (store/catalog/content/walk_budget.h). So every caller must handle a walk that
 * stopped short. */

/* The most levels of indexes above a manifest. An ordinary multi-platform image has one. */
constexpr unsigned IMAGE_DEPTH_MAX = 8;
/* The most entries of indexes, and referrers, that one walk reads. It bounds the time in apply. */
constexpr unsigned IMAGE_ENTRIES_MAX = 100000;

enum image_cursor_flag {
    /* Also visit the attachments that name a manifest as their subject, one level below it. */
    IMAGE_WITH_REFERRERS = 1,
    /* Visit a manifest once for each path that leads to it, instead of only once. */
    IMAGE_EVERY_PATH = 2,
};

/* A manifest on the path from the root to the current one. */
struct image_frame {
    struct digest digest;
    struct manifest_record record;        /* Borrowed from the transaction. */
    char platform[PLATFORM_TEXT_MAX + 1]; /* As its index states it; "": none. */
    bool is_index;                        /* By its media type. */
    /* Private. */
    struct unpacker references;
    struct table_cursor referrers; /* Only set with IMAGE_WITH_REFERRERS. */
};

struct image_cursor {
    /* Valid after image_cursor_next() has returned true, until it is called again. */
    const struct image_frame *at;
    const struct image_frame *parent; /* NULL for the root. */
    unsigned depth;                   /* 0 for the root. */
    /* What the walk has met so far. These stay valid after image_cursor_close(). */
    size_t n_entries;
    bool has_missing;  /* It passed over a manifest that the repository lacks. */
    bool is_too_deep;  /* It passed over a manifest beyond the depth limit. */
    bool is_too_large; /* It ended at IMAGE_ENTRIES_MAX, or at the budget. */
    /* Private. */
    struct catalog_txn *txn;
    struct bytes repository;
    struct digest root;
    unsigned flags, depth_max, n_frames;
    bool has_started, has_old_limit;
    size_t n_free;
    struct digest_set seen;
    struct image_frame frames[IMAGE_DEPTH_MAX + 1];
};

/* flags: of enum image_cursor_flag. txn and repository are borrowed, and the catalog must not
 * change, until image_cursor_close(). */
void image_cursor_open(struct image_cursor *cursor, struct catalog_txn *txn,
                       struct bytes repository, const struct digest *root, unsigned flags);

/* For walks in apply that had a depth limit of their own before LEVEL_8, which old logs and
 * mixed clusters still need. Below that level, the cursor takes every path down to depth_max, and
 * image_cursor_close() returns OK. From that level on, this does nothing. Call it before the first
 * image_cursor_next(). */
void image_cursor_keep_old_limit(struct image_cursor *cursor, unsigned depth_max);

/* Move to the next manifest that the repository has. Returns false at the end. */
[[nodiscard]] bool image_cursor_next(struct image_cursor *cursor);

/* Leave out the children and referrers of the current manifest. */
void image_cursor_skip(struct image_cursor *cursor);

/* Release the cursor, also before its end. ERROR_TOO_LARGE: the walk stopped short, and why (which
 * may be NULL) names the limit. Missing manifests are not an error: see has_missing. */
enum error image_cursor_close(struct image_cursor *cursor, struct reason *why);

/* Would a walk over the image have to pay? Jobs let such an image end a
 * command, so that apply does not walk over many of them at once. */
bool image_is_large(struct catalog_txn *txn, struct bytes repository, const struct digest *root);

/* Returns ERROR_TOO_LARGE, with the sentence that names IMAGE_DEPTH_MAX. why may be NULL. */
enum error image_fail_too_deep(struct reason *why);

/* Does the manifest have the media type of an index? Only such manifests have children. */
bool manifest_has_index_type(const struct manifest_record *manifest);

#endif
