#ifndef NODE_HTTP_HANDLER_IMAGE_TAGS_H
#define NODE_HTTP_HANDLER_IMAGE_TAGS_H

#include "base/bytes.h"

#include <jansson.h>

/* The tags by which users know an image. Tags of signatures and other attachments are never
 * included. The caller owns each returned value. */

struct catalog_txn;
struct digest;

/* Append the first 50 tags of exactly this manifest to an empty list. False: it has none. */
bool own_tags_add(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                  json_t *list);
/* Manifests and references that one answer may read to find indexes. */
constexpr unsigned INDEXES_EXAMINED_MAX = 100000;
/* The tags of a manifest. If an image of one platform has no tag of its own, a limited search looks
 * for an index that contains it: then the tags are those of the index, and *root is the index.
 * Otherwise *root is the image. left: the rest of INDEXES_EXAMINED_MAX, shared by all calls of an
 * answer. */
json_t *image_tags_json(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, struct digest *root, unsigned *left);

#endif
