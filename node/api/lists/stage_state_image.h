#ifndef NODE_API_LISTS_STAGE_STATE_IMAGE_H
#define NODE_API_LISTS_STAGE_STATE_IMAGE_H

#include "promotion/evaluation/regate.h"
#include "promotion/reports/severity.h"

#include <jansson.h>
#include <stdint.h>

/* The state of one image in a stage today: its vulnerabilities, and the result of the stage's
 * evidence gates. */

struct pipeline;
struct scan_source;

struct image_question {
    struct regate image; /* Its asker is ignored. */
    const struct pipeline *pipeline;
    struct scan_source *source;
    size_t n_listed; /* List the findings of this many severities, from the worst; may be 0. */
};

struct image_state {
    bool is_image;              /* False for a chart or other data. */
    bool has_counts;            /* There is at least one report. */
    int64_t counts[SEVERITIES]; /* Exceptions are not subtracted. */
    /* Why the image may have more vulnerabilities than counts, or why its gates are undecided: the
     * field "unknown" of StageImage in docs/openapi.yaml. NULL: everything is known. */
    const char *unknown;
    enum regate_result result;
    json_t *gates;    /* See regate_decide(). */
    json_t *findings; /* A list; NULL if n_listed is 0. */
    bool is_cut;      /* The list lacks some findings of the requested severities. */
};

/* A report that the source does not supply makes the image "unreadable". A caller with a
 * scan_reader must therefore discard the result while the reader lacks something. Always release
 * it. */
void image_state_find(const struct image_question *question, struct image_state *out);
void image_state_release(struct image_state *state);
/* The number of findings with one of the n worst severities. */
int64_t image_state_count(const struct image_state *state, size_t n);
/* Would a gate that only warns refuse the image? */
bool image_state_has_warning(const struct image_state *state);

#endif
