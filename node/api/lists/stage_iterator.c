#include "node/api/lists/stage_iterator.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/api/lists/stage_state.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"

#include <stdio.h>

/* Moves on to a stage that is wanted. Returns false if the pipeline has no more. */
static bool find_stage(struct stage_iterator *iterator, const struct pipeline *pipeline)
{
    while (iterator->stage < pipeline->n_stages && iterator->is_wanted != NULL &&
           !iterator->is_wanted(pipeline, &pipeline->stages[iterator->stage])) {
        iterator->stage++;
    }
    return iterator->stage < pipeline->n_stages;
}

static void walk_stage(struct stage_iterator *iterator, const struct stage_step *step)
{
    if (stage_walk_step(&iterator->walk, step) != STAGE_DONE) {
        return;
    }
    if (iterator->finished != NULL) {
        iterator->finished(iterator, step);
    }
    iterator->walk =
        (struct stage_walk){.reader = iterator->walk.reader, .examine = iterator->walk.examine};
    iterator->stage++;
}

enum iterator_progress stage_iterator_step(struct stage_iterator *iterator, struct worker *worker,
                                           struct catalog_txn *txn, struct pipeline **pipeline)
{
    struct policy_record policy;

    *pipeline = NULL;
    if (iterator->revision.algorithm == 0) {
        if (!policy_after(txn, bytes_of_string(iterator->pipeline), &policy)) {
            return ITERATOR_DONE;
        }
        snprintf(iterator->pipeline, sizeof iterator->pipeline, BYTES_FMT, BYTES_ARG(policy.name));
        iterator->revision = policy.revision;
        iterator->stage = 0;
    } else if (policy_find(txn, bytes_of_string(iterator->pipeline), &policy) != OK ||
               !digest_equal(&policy.revision, &iterator->revision)) {
        return ITERATOR_CHANGED;
    }
    if (policy_load(txn, policy.name, pipeline, NULL) != OK) {
        *pipeline = NULL;
    } else if (find_stage(iterator, *pipeline)) {
        walk_stage(iterator, &(struct stage_step){.worker = worker,
                                                  .txn = txn,
                                                  .pipeline = *pipeline,
                                                  .stage = &(*pipeline)->stages[iterator->stage]});
    }
    if (*pipeline == NULL || !find_stage(iterator, *pipeline)) {
        iterator->revision = (struct digest){};
    }
    return ITERATOR_PAUSED;
}

void stage_iterator_reset(struct stage_iterator *iterator)
{
    stage_walk_release(&iterator->walk);
    *iterator = (struct stage_iterator){.walk.examine = iterator->walk.examine,
                                        .is_wanted = iterator->is_wanted,
                                        .finished = iterator->finished};
}
