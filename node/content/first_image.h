#ifndef NODE_CONTENT_FIRST_IMAGE_H
#define NODE_CONTENT_FIRST_IMAGE_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Where an image says something about itself, beyond the annotations of its own manifest. For an
 * index, the first image that the repository has speaks for all. */

struct catalog_txn;
struct manifest;

/* Image configs are small, but some build tools list every file in them. */
constexpr unsigned IMAGE_CONFIG_MAX = 1024 * 1024;

struct first_image {
    /* The annotations of an index's image, or empty. They are borrowed from the transaction. */
    struct bytes annotations;
    struct digest config; /* Algorithm 0: none, or one above IMAGE_CONFIG_MAX. */
};

struct first_image first_image_find(struct catalog_txn *txn, struct bytes repository,
                                    const struct manifest *manifest);

/* Parse a config, or annotations. NULL: the text is empty or no JSON. The caller owns it. */
json_t *first_image_parse(struct bytes text);
/* False: no object in this JSON has the key, which consists of letters, dots and dashes. Far
 * cheaper than parsing, and most images lack the labels that each push looks for. */
bool first_image_may_have(struct bytes text, const char *key);

#endif
