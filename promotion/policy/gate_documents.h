#ifndef PROMOTION_POLICY_GATE_DOCUMENTS_H
#define PROMOTION_POLICY_GATE_DOCUMENTS_H

#include <jansson.h>

/* A loop over the gates in a pipeline's document, including those inside a gate "any". */

struct gate_place {
    const json_t *stage; /* Its name, a string. */
    const json_t *gate;
    /* Private. */
    const json_t *stages;
    size_t stage_index, gate_index, n_visited;
};

/* pipeline may be NULL. All values are borrowed from it. */
#define GATE_DOCUMENT_FOR_EACH(place, pipeline)                                                    \
    for (struct gate_place place = {.stages = json_object_get(pipeline, "stages")};                \
         gate_document_next(&(place));)
bool gate_document_next(struct gate_place *place);

#endif
