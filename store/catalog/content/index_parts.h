#ifndef STORE_CATALOG_CONTENT_INDEX_PARTS_H
#define STORE_CATALOG_CONTENT_INDEX_PARTS_H

#include "base/bytes.h"

/* Decides which manifests are only parts of an index, and no images of their own.
 *
 * Docker 26 with the containerd store, and buildx imagetools before 0.22, push each part of an
 * index under the tag, and the index last. When the index arrives, the parts are removed from the
 * tag's history, so that no rule that reads the history needs to know of them. Only what acts on a
 * tag at once has to wait for the index: tag_may_await_index(). With that Docker, `docker buildx
 * build --push` pushes twice: first only the index gets the tag, and then the parts and the index.
 *
 * BuildKit's attestation belongs to the index that lists it, also if its subject is an image that
 * the indexes of other builds share. */

struct catalog_txn;
struct command_context;
struct digest;
struct manifest_record;

/* Is it BuildKit's unsigned provenance or SBOM, in the form with or without a subject? Never true
 * for an index or if manifest_is_runnable(), and never below LEVEL_8. */
bool manifest_is_build_attestation(struct catalog_txn *txn, const struct manifest_record *manifest);

/* Was the tag pushed with a manifest that an index may be about to replace? False if there is no
 * such tag. */
bool tag_may_await_index(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

/* Is there evidence that the tag names only a part? There is if it names an attestation, or if the
 * same push had just set it to one. For a version, which is meant for one image, it is also enough
 * that the push had just set it to an unrelated image. Never below LEVEL_8. */
bool tag_names_part(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                    bool is_version);

/* Does the repository have this index, and is part one of its own entries? */
bool index_lists(struct catalog_txn *txn, struct bytes repository, const struct digest *index,
                 const struct digest *part);

/* Did actor set the tag a few seconds ago to what may be a part? */
bool tag_is_being_pushed(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                         struct bytes actor, uint64_t now_ms);

/* Did actor set the tag a few seconds ago to an index that lists part? */
bool tag_has_just_got_part(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           const struct digest *part, struct bytes actor, uint64_t now_ms);

/* Does the index only add attestations to the image, so that no other content runs under it? */
bool index_only_attests(struct catalog_txn *txn, struct bytes repository,
                        const struct manifest_record *index, const struct digest *image);

/* The time in ms since which the tag has named its present image. It is earlier than the time in
 * the tag's record if the same index was pushed again part by part. 0: there is no such tag. */
uint64_t tag_unchanged_since(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

/* In apply, after a push has set the tag: if the tag has moved to an index, remove the parts that
 * the same push put under it from its history. Does nothing below LEVEL_8. */
void tag_forget_parts(const struct command_context *context, struct bytes repository,
                      struct bytes tag);

#endif
