#ifndef STORE_BLOBS_PLACE_H
#define STORE_BLOBS_PLACE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/blobs/private.h"

/* The last steps of a commit: a staging file is synced and moved to the blob's name. */

/* Write a small blob in one call, in the same commit order. Blocks. */
enum error blob_save(struct blob_store *store, const struct digest *digest, struct bytes content,
                     struct reason *why);

struct small_blob {
    struct digest digest;
    struct bytes content; /* Must have that digest, and at most CHUNK_SIZE bytes. */
    bool is_saved;        /* The result: this node holds the blob. */
};

/* From this many blobs on, two syncs of the whole file system cost less than two for each. */
constexpr unsigned BLOBS_SYNCED_AT_ONCE = 16;

/* blob_save() for each. A blob that cannot get its name does not stop the others. Returns the first
 * error. */
enum error blob_save_many(struct blob_store *store, struct small_blob *blobs, size_t n,
                          struct reason *why);

/* Exchange a synced staging file with verified content for the blob's file, and sync the directory.
 * The caller removes the staging name, whatever the outcome. ERROR_NOT_FOUND: nothing was done,
 * because there is no such file or the file system cannot exchange names; use blob_place(). */
enum error blob_exchange(struct blob_store *store, const char *staging, const struct digest *digest,
                         struct reason *why);
/* Move a synced staging file with verified content to the blob's name, and sync the directory. An
 * existing blob is verified: a good one stays, a damaged one is moved to quarantine/ and replaced.
 * The staging file is gone afterwards, whatever the outcome. */
enum error blob_place(struct blob_store *store, const char *staging, const struct digest *digest,
                      struct reason *why);

/* ERROR_DIGEST, with a sentence for the client that sent the bytes. */
enum error blob_is_other(uint64_t size, const struct digest *actual, const struct digest *expected,
                         struct reason *why);

#endif
