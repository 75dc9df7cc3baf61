#ifndef PROMOTION_GATES_CHART_LIST_H
#define PROMOTION_GATES_CHART_LIST_H

#include "base/bytes.h"
#include "base/digest.h"

/* Reads the list of images in an annotation of a Helm chart:
 *
 *   - name: web
 *     image: registry.example/prod/shop/web:1.4.2
 *     platforms:
 *       - linux/amd64
 *
 * This runs in apply, where the result must not depend on the version of a YAML library. So it
 * accepts only this part of YAML: "[]", or a block list of block mappings with plain keys. Each
 * mapping has one key "image", whose value is on the same line and may be quoted. Other keys are
 * skipped with their values. Anything else is an error, so that no image is silently left out. A
 * change to what it accepts needs a feature level. */

constexpr unsigned CHART_ANNOTATIONS_MAX =
    1024 * 1024; /* The bytes of a manifest's annotations to parse. */

/* The names of the annotations that have such a list. */
constexpr int CHART_LISTS_N = 3;
extern const char *const chart_list_names[CHART_LISTS_N];

/* [HOST/]NAME[:TAG][@DIGEST]. All bytes are borrowed from the list. */
struct chart_image {
    struct bytes text;
    struct bytes host, name, tag; /* The host and the tag may be empty. */
    struct digest digest;         /* Its algorithm is 0 if the reference has no digest. */
};

typedef void (*chart_image_visit)(void *data, const struct chart_image *image);

/* Visits the images in their order. Returns 0 if the whole list was read. Otherwise, returns the
 * number of the line with the error, counted from 1; earlier images have then been visited. */
size_t chart_list_read(struct bytes list, chart_image_visit visit, void *data);

/* Returns true if container engines treat this first component of a reference as a registry. */
bool chart_host_is_valid(struct bytes host);

#endif
