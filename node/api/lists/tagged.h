#ifndef NODE_API_LISTS_TAGGED_H
#define NODE_API_LISTS_TAGGED_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Images by their tags, as in lists. Tags of signatures and other attachments
 * (promotion/record/attachment.h) are never included. The caller owns each returned value. */

struct catalog_txn;
struct exchange;
struct release_image;
struct stage;
struct tags_view;

/* The image of the repository's newest tag. False: it has none. */
bool newest_digest(struct catalog_txn *txn, struct bytes repository, struct digest *out);
/* Set "newest" in a row of a list or a cell of the board. It is the schema NewestTag of
 * docs/openapi.yaml, or null if the repository has no tag. For a repository with a tag and a stage,
 * also set "current" (the leader, unless that is the newest image), "current_releases" and
 * "is_incomplete", and describe the leading release in *leader unless that is NULL. stage may be
 * NULL, and then the releases are not read. */
void repository_summary_add(const struct tags_view *in, const struct stage *stage, json_t *object,
                            struct release_image *leader);
/* Set "type", "bytes" and "platforms" of the image in an object. */
void image_measures_add(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, json_t *object);
/* The description in the image's annotations, as a string; NULL: none. Annotations of more than
 * read_max bytes are not read. */
json_t *image_description(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, size_t read_max);
/* Appends the holders of the manifest's leases, until the list has 50 entries. */
void image_holders_add(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest, uint64_t now_ms, json_t *list);
/* Other tags that name the manifest, as "REPOSITORY:TAG", where the caller may pull; at most
 * max. */
json_t *also_in_json(const struct exchange *exchange, struct catalog_txn *txn,
                     struct bytes repository, struct bytes tag, const struct digest *digest,
                     size_t max);

#endif
