#include "promotion/policy/gate_documents.h"

/* n_visited counts the outer gate first, and then its parts. */
bool gate_document_next(struct gate_place *place)
{
    while (place->stage_index < json_array_size(place->stages)) {
        const json_t *stage = json_array_get(place->stages, place->stage_index);
        const json_t *outer = json_array_get(json_object_get(stage, "gates"), place->gate_index);
        const json_t *parts = json_object_get(outer, "gates");

        if (outer == NULL) {
            place->stage_index++;
            place->gate_index = 0;
        } else if (place->n_visited > json_array_size(parts)) {
            place->gate_index++;
            place->n_visited = 0;
        } else {
            place->stage = json_object_get(stage, "name");
            place->gate = place->n_visited == 0 ? outer
                                                : json_array_get(parts, place->n_visited - 1);
            place->n_visited++;
            return true;
        }
    }
    return false;
}
