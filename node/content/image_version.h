#ifndef NODE_CONTENT_IMAGE_VERSION_H
#define NODE_CONTENT_IMAGE_VERSION_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Tells versions from channels, for people: prod has 1.4.2, and "stable" points at it. Stages need
 * not declare either, so this goes by the names and histories of tags. Nothing is decided by it. */

struct access_view;
struct catalog_txn;

/* A repository whose tags the caller may see. */
struct tags_view {
    struct catalog_txn *txn;
    const struct access_view *access; /* For other repositories; NULL: they are not looked at. */
    struct bytes repository;
};

/* The search for the tag that names an image's version best. Set the first two members. */
struct version_choice {
    struct tags_view in;
    const struct digest *digest;
    unsigned rank; /* The rank of this repository's best tag; 0: it has only channels. */
    /* Private. */
    struct bytes best;
    unsigned n;
};

/* Consider a tag that the image has or will get; it is borrowed. Of equal ones, the first wins. */
void version_choice_add(struct version_choice *choice, struct bytes tag);
/* Consider the image's tags in the repository too, and return the best. If all are channels: the
 * version that it had in another stage of the pipeline when it came here; else null. */
json_t *version_choice_json(struct version_choice *choice);
/* The same in one call. Also null for a digest with algorithm 0. */
json_t *image_version_json(const struct tags_view *in, const struct digest *digest);

#endif
