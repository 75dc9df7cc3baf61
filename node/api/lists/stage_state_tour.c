#include "node/api/lists/stage_state_tour.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/api/lists/stage_state.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"

#include <stdio.h>

/* Moves on to a stage that is wanted. Returns false if the pipeline has no more. */
static bool find_stage(struct stage_tour *tour, const struct pipeline *pipeline)
{
    while (tour->stage < pipeline->n_stages && tour->is_wanted != NULL &&
           !tour->is_wanted(pipeline, &pipeline->stages[tour->stage])) {
        tour->stage++;
    }
    return tour->stage < pipeline->n_stages;
}

static void walk_stage(struct stage_tour *tour, const struct stage_step *step)
{
    if (stage_walk_step(&tour->walk, step) != STAGE_DONE) {
        return;
    }
    if (tour->finished != NULL) {
        tour->finished(tour, step);
    }
    tour->walk = (struct stage_walk){.reader = tour->walk.reader, .examine = tour->walk.examine};
    tour->stage++;
}

enum tour_progress stage_tour_step(struct stage_tour *tour, struct worker *worker,
                                   struct catalog_txn *txn, struct pipeline **pipeline)
{
    struct policy_record policy;

    *pipeline = NULL;
    if (tour->revision.algorithm == 0) {
        if (!policy_after(txn, bytes_of_string(tour->pipeline), &policy)) {
            return TOUR_DONE;
        }
        snprintf(tour->pipeline, sizeof tour->pipeline, BYTES_FMT, BYTES_ARG(policy.name));
        tour->revision = policy.revision;
        tour->stage = 0;
    } else if (policy_find(txn, bytes_of_string(tour->pipeline), &policy) != OK ||
               !digest_equal(&policy.revision, &tour->revision)) {
        return TOUR_CHANGED;
    }
    if (policy_load(txn, policy.name, pipeline, NULL) != OK) {
        *pipeline = NULL;
    } else if (find_stage(tour, *pipeline)) {
        walk_stage(tour, &(struct stage_step){.worker = worker,
                                              .txn = txn,
                                              .pipeline = *pipeline,
                                              .stage = &(*pipeline)->stages[tour->stage]});
    }
    if (*pipeline == NULL || !find_stage(tour, *pipeline)) {
        tour->revision = (struct digest){0};
    }
    return TOUR_PAUSED;
}

void stage_tour_reset(struct stage_tour *tour)
{
    stage_walk_release(&tour->walk);
    *tour = (struct stage_tour){.walk.examine = tour->walk.examine,
                                .is_wanted = tour->is_wanted,
                                .finished = tour->finished};
}
