#ifndef NODE_API_LISTS_IMAGE_VIEW_H
#define NODE_API_LISTS_IMAGE_VIEW_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <jansson.h>

/* Describes an image of one platform for people: first from the catalog, then from its config. */

struct catalog_txn;

constexpr size_t IMAGE_CONFIG_MAX = 4 * 1024 * 1024;
constexpr int IMAGE_CONFIG_VALUES_MAX = 100000;

struct image_view {
    json_t *document;     /* The schema Image of docs/openapi.yaml. */
    struct digest config; /* Config of the chosen platform; algorithm 0: none. */
};

/* Describe an image; layers have no commands yet, and config is null. platform: "" chooses
 * linux/amd64, else the first. ERROR_MANIFEST_UNKNOWN; ERROR_NOT_FOUND with a sentence: the image
 * does not support the platform. After OK, call image_view_release(). */
enum error image_view_make(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, struct bytes platform,
                           struct image_view *out, struct reason *why);
void image_view_release(struct image_view *view);
/* Only the "commit" of that document, which the caller owns. *platforms gets the names of an
 * index's platforms as the keys of an object, which the caller owns too, or NULL for an unknown
 * image. */
json_t *image_view_commit(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, json_t **platforms);
/* Add the contents of its config. That of a model gives only its licenses, and others than an
 * image's are ignored. */
void image_view_add_config(struct image_view *view, struct bytes config);
/* The platform that a config names, such as "linux/arm64", or JSON null. The caller owns it. */
json_t *image_config_platform(struct bytes config);

#endif
