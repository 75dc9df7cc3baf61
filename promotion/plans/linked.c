#include "promotion/plans/linked.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/name.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"

static_assert(LINKED_MAX == STAGES_MAX - 1, "a request may name every stage that has a source");

enum error linked_stages_check(const struct linked_stages *stages,
                               const struct promotion_request *request, struct reason *why)
{
    if (stages->n > 1 && request->kind != KIND_PROMOTE && request->kind != KIND_SYNC) {
        return fail(why, ERROR_INVALID,
                    "a rollback applies to one stage: request a rollback for each stage");
    }
    for (size_t i = 0; i < stages->n; i++) {
        if (!pipeline_name_is_valid(stages->names[i])) {
            return fail(why, ERROR_INVALID, "to: entry %zu is not a valid stage name", i + 1);
        }
        for (size_t k = 0; k < i; k++) {
            if (bytes_equal(stages->names[i], stages->names[k])) {
                return fail(why, ERROR_INVALID, "to: stage %.*s is listed twice",
                            BYTES_ARG(stages->names[i]));
            }
        }
    }
    return OK;
}

/* The index of the stage that has the repository. If there is none, this returns the first stage,
 * whose plan then rejects the expectation, so that it is never ignored. */
static size_t stage_of(const struct pipeline *pipeline, const struct linked_stages *stages,
                       struct bytes repository)
{
    for (size_t i = 0; i < stages->n; i++) {
        const struct stage *stage = pipeline_stage(pipeline, stages->names[i]);
        struct bytes capture;

        if (stage != NULL && repository_pattern_match(&stage->repos, repository, &capture)) {
            return i;
        }
    }
    return 0;
}

void linked_request_part(const struct pipeline *pipeline, const struct promotion_request *request,
                         const struct linked_stages *stages, size_t index,
                         struct promotion_request *out)
{
    PRE(index < stages->n);
    *out = *request;
    out->to = stages->names[index];
    out->expects = memory_zero_array(request->n_expects + 1, sizeof *out->expects);
    out->n_expects = 0;
    for (size_t i = 0; i < request->n_expects; i++) {
        if (stage_of(pipeline, stages, request->expects[i].target) == index) {
            out->expects[out->n_expects++] = request->expects[i];
        }
    }
}

enum error linked_size_check(const struct promotion *planned, size_t n_stages, struct reason *why)
{
    size_t edges = 0;

    for (size_t i = 0; i < planned->n_items; i++) {
        edges += planned->items[i].closure.edges;
    }
    return edges * n_stages <= CLOSURE_EDGES_MAX
               ? OK
               : fail(why, ERROR_TOO_LARGE,
                      "the images have more than %d references in all stages together: request "
                      "fewer stages or images at once",
                      CLOSURE_EDGES_MAX);
}

void linked_explain(struct bytes stage, struct reason *why)
{
    const struct reason cause = *why;

    reason_set(why, "no promotion was created, because of stage %.*s: %s", BYTES_ARG(stage),
               cause.text);
}

size_t linked_count(struct bytes ids)
{
    return ids.size / PROMOTION_ID_SIZE;
}

struct bytes linked_id(struct bytes ids, size_t index)
{
    PRE(index < linked_count(ids));
    return bytes_of(ids.data + index * PROMOTION_ID_SIZE, PROMOTION_ID_SIZE);
}

bool linked_has(struct bytes ids, struct bytes id)
{
    for (size_t i = 0; i < linked_count(ids); i++) {
        if (bytes_equal(linked_id(ids, i), id)) {
            return true;
        }
    }
    return false;
}
