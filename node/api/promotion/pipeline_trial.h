#ifndef NODE_API_PROMOTION_PIPELINE_TRIAL_H
#define NODE_API_PROMOTION_PIPELINE_TRIAL_H

#include <jansson.h>

/* What a proposed document of a pipeline would do to its open promotions. */

struct api_call;
struct pipeline;

/* For a change step, whose state begins with a struct excerpts_state. Returns a new list with an
 * entry for each promotion that the caller may see (PromotionTrial in docs/openapi.yaml). If it
 * sets call->wait, the list is not final, and the step is called again.
 *
 * Afterwards, the names of the stages in `proposed` are invalid: see stage_rename_undo(). */
json_t *pipeline_trial(struct api_call *call, struct pipeline *proposed);

#endif
