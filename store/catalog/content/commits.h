#ifndef STORE_CATALOG_CONTENT_COMMITS_H
#define STORE_CATALOG_CONTENT_COMMITS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* The source commits of images, as reported by pushes (node/registry/commit_note.h), from
 * LEVEL_6 on. An image has one commit, the first one reported, until its content is
 * collected. */

struct command_id;

constexpr unsigned COMMIT_SIZE_MIN = 7;
constexpr unsigned COMMIT_SIZE_MAX = 64;

/* Lower-case hexadecimal digits, as Git and Mercurial write them. */
bool commit_is_valid(struct bytes commit);

/* The images whose commit begins with the prefix, in the order of their commits. */
#define COMMIT_FOR_EACH(commit, digest, txn, prefix)                                               \
    PAIR_FOR_EACH (commit, digest, image_commit_cursor(txn, prefix), image_commit_next)
struct table_cursor image_commit_cursor(struct catalog_txn *txn, struct bytes prefix);
bool image_commit_next(struct table_cursor *cursor, struct bytes *commit, struct digest *digest);

/* ERROR_NOT_FOUND: none was reported. Borrowed from the transaction. */
enum error catalog_commit_of(struct catalog_txn *txn, const struct digest *digest,
                             struct bytes *commit);

/* ERROR_INVALID: not a commit. ERROR_MANIFEST_UNKNOWN: there is no such content. */
void command_image_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct digest *digest, struct bytes commit);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* In apply: the content is gone. */
void commit_forget(struct catalog_txn *txn, const struct digest *digest);

#endif
