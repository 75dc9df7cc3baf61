#ifndef PROMOTION_VIEWS_IMAGE_FAILURES_H
#define PROMOTION_VIEWS_IMAGE_FAILURES_H

#include <jansson.h>

struct gate_input;

/* Add "failures" to the view of a gate that judges each image: everything that it has against the
 * promotion's images, in their order. Nothing is added if the gate only waits for time or for the
 * registry. The caller must be allowed to see all images. Not to be stored. */
void image_failures_add(const struct gate_input *input, json_t *view);

#endif
