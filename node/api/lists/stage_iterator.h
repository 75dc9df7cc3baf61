#ifndef NODE_API_LISTS_STAGE_ITERATOR_H
#define NODE_API_LISTS_STAGE_ITERATOR_H

#include "base/digest.h"
#include "base/text/name.h"
#include "node/api/lists/stage_state.h"

#include <stddef.h>

/* Walks over the stages of all pipelines, one after the other (node/api/lists/stage_state.h). Each
 * step has its own transaction and loads at most one pipeline. Pipelines that cannot be loaded are
 * skipped. */

/* Start with all zeros, and set the options. */
struct stage_iterator {
    /* Only examine() may be set. The other fields start anew with each stage. */
    struct stage_walk walk;
    /* Selects the stages; NULL: all of them. */
    bool (*is_wanted)(const struct pipeline *pipeline, const struct stage *stage);
    /* Called at the end of each stage, while walk.totals has its numbers; may be NULL. */
    void (*finished)(struct stage_iterator *iterator, const struct stage_step *step);
    /* Private. */
    char pipeline[PIPELINE_NAME_MAX + 1]; /* The current one, or the last one that is done. */
    struct digest revision; /* The current pipeline's revision; algorithm 0: it is done. */
    size_t stage;
};

enum iterator_progress {
    ITERATOR_PAUSED, /* Take another step. Unless it has examine(), load the walk's reader first. */
    ITERATOR_CHANGED, /* The current pipeline was changed or deleted, so the iterator cannot go on.
                       */
    ITERATOR_DONE,
};

/* *pipeline becomes the pipeline that the step has walked in, or NULL. The caller releases it. */
enum iterator_progress stage_iterator_step(struct stage_iterator *iterator, struct worker *worker,
                                           struct catalog_txn *txn, struct pipeline **pipeline);
/* Releases what the iterator holds, and moves it back to its start. Not during a load. */
void stage_iterator_reset(struct stage_iterator *iterator);

#endif
