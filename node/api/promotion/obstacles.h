#ifndef NODE_API_PROMOTION_OBSTACLES_H
#define NODE_API_PROMOTION_OBSTACLES_H

#include <jansson.h>

/* What stops an open promotion, and which of its images are the cause. The promotion's document,
 * the lists and the board all take their short texts from here. */

struct access_view;
struct evaluation;
struct gate_input;
struct promotion_item;

struct obstacles {
    /* The schema FailedImage of docs/openapi.yaml for each failure of an image that the caller may
     * see, in the order of the gates. */
    json_t *failed_images;
    /* Private. */
    const char *first;  /* The short text of the gate that decides the promotion's state. */
    const char *common; /* The short text of a failure of the whole promotion, or NULL. */
    bool is_set, has_hidden_failure;
};

/* input: the promotion after its evaluation, without a gate; its stage may be NULL. gates: their
 * views after promotion_hide_texts(), which are borrowed until obstacles_release(). */
void obstacles_find(const struct gate_input *input, const struct evaluation *evaluation,
                    const struct access_view *access, const json_t *gates, struct obstacles *out);
void obstacles_release(struct obstacles *obstacles);

/* Adds "short" and, if there are any, "failed_images" to the promotion's document. */
void obstacles_add(const struct obstacles *obstacles, json_t *document);
/* Sets "short" in the board's entry for one image. If only other images fail, this also sets its
 * "state" to "evaluating". Returns true if the image itself fails. */
bool obstacles_add_for_image(const struct obstacles *obstacles, const struct promotion_item *item,
                             json_t *entry);
/* Does a list of "failed_images" have this image? The list may be NULL. */
bool failed_images_have(const json_t *failed_images, const struct promotion_item *item);

#endif
