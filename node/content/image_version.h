#ifndef NODE_CONTENT_IMAGE_VERSION_H
#define NODE_CONTENT_IMAGE_VERSION_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* The names of images for the API and for events: prod has 1.4.2, and "stable" points at it.
 * releases_name_of() chooses them. Nothing is decided by them. */

struct access_view;
struct catalog_txn;

/* A repository whose tags the caller may see. */
struct tags_view {
    struct catalog_txn *txn;
    const struct access_view *access; /* For other repositories; NULL: they are not looked at. */
    struct bytes repository;
};

/* An image, and the tags with which a promotion names it. Set the first two members. */
struct version_choice {
    struct tags_view in;
    const struct digest *digest;
    /* Private. */
    struct bytes tags[16]; /* As many as an item of a promotion has. */
    size_t n;
};

/* Add a tag that the image has or will get; it is borrowed. */
void version_choice_add(struct version_choice *choice, struct bytes tag);
/* Returns the image's name, which the caller owns. If it has only channels: the name that it had in
 * another stage of the pipeline when it came here; else null. */
json_t *version_choice_json(const struct version_choice *choice);
/* The same in one call. Also null for a digest with algorithm 0. */
json_t *image_version_json(const struct tags_view *in, const struct digest *digest);

#endif
