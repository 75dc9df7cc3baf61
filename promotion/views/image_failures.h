#ifndef PROMOTION_VIEWS_IMAGE_FAILURES_H
#define PROMOTION_VIEWS_IMAGE_FAILURES_H

#include <jansson.h>

struct gate_input;
struct gate_outcome;
struct promotion_item;

/* The image's service and tag, such as "api 2.1.0". The caller owns the string. */
json_t *image_label_json(const struct promotion_item *item);
/* The schema ImageFailure of docs/openapi.yaml. The caller owns it. */
json_t *image_failure_json(const struct promotion_item *item, const struct gate_outcome *failure);

/* Add "failures" to the view of a gate that judges each image: everything that it has against the
 * promotion's images, in their order. Nothing is added if the gate only waits for time or for the
 * registry. The caller must be allowed to see all images. Not to be stored. */
void image_failures_add(const struct gate_input *input, json_t *view);

#endif
