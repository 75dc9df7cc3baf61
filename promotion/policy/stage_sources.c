#include "promotion/policy/stage_sources.h"

#include "promotion/policy/pipeline.h"

#include <string.h>

const struct stage *stage_source_at(const struct stage *stage, size_t i)
{
    return i == 0 ? stage->from : i <= stage->n_also_from ? stage->also_from[i - 1] : NULL;
}

static bool is_listed(const struct stage *const *list, size_t n, const struct stage *stage)
{
    for (size_t i = 0; i < n; i++) {
        if (list[i] == stage) {
            return true;
        }
    }
    return false;
}

/* This also ends if the stages form a cycle, so that the parser can use it to find one. */
size_t stage_list_earlier(const struct stage *stage, const struct stage *out[STAGES_MAX])
{
    const struct stage *source;
    size_t n = 0, done = 0;

    for (; stage != NULL; stage = done < n ? out[done++] : NULL) {
        for (size_t i = 0; (source = stage_source_at(stage, i)) != NULL; i++) {
            if (!is_listed(out, n, source)) {
                out[n++] = source;
            }
        }
    }
    return n;
}

bool stage_comes_after(const struct stage *stage, const struct stage *earlier)
{
    const struct stage *list[STAGES_MAX] = {NULL};
    size_t n = stage_list_earlier(stage, list);

    return is_listed(list, n, earlier);
}

unsigned stage_steps_to_end(const struct pipeline *pipeline, const struct stage *stage)
{
    unsigned steps[STAGES_MAX] = {};
    const struct stage *source;

    /* Each round finds the paths that are one promotion longer. */
    for (size_t round = 1; round < pipeline->n_stages; round++) {
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            for (size_t k = 0; (source = stage_source_at(&pipeline->stages[i], k)) != NULL; k++) {
                unsigned *of_source = &steps[source - pipeline->stages];

                *of_source = *of_source > steps[i] ? *of_source : steps[i] + 1;
            }
        }
    }
    return steps[stage - pipeline->stages];
}

bool stage_is_final(const struct pipeline *pipeline, const struct stage *stage)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *other = &pipeline->stages[i];

        if (other->from == stage || is_listed(other->also_from, other->n_also_from, stage)) {
            return false;
        }
    }
    return true;
}

void stage_add_also_from(const struct stage *stage, json_t *view)
{
    if (stage->n_also_from > 0) {
        json_t *names = json_array();

        for (size_t i = 0; i < stage->n_also_from; i++) {
            json_array_append_new(names, json_string(stage->also_from[i]->name));
        }
        json_object_set_new(view, "also_from", names);
    }
}

const char *stage_document_write(const json_t *stages, size_t i)
{
    const json_t *stage = json_array_get(stages, i), *write = json_object_get(stage, "write");

    if (write != NULL) {
        return json_string_value(write);
    }
    return i > 0 || json_object_get(stage, "from") != NULL ? "promotion-only" : "open";
}

const json_t *stage_document_sources(const json_t *stages, size_t i)
{
    const json_t *from = json_object_get(json_array_get(stages, i), "from");
    const char *write = stage_document_write(stages, i);

    return from == NULL && i > 0 && write != NULL && strcmp(write, "promotion-only") == 0
               ? json_object_get(json_array_get(stages, i - 1), "name")
               : from;
}

const char *stage_document_from(const json_t *stages, size_t i)
{
    const json_t *from = stage_document_sources(stages, i);

    return json_string_value(json_is_array(from) ? json_array_get(from, 0) : from);
}
