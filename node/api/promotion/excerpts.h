#ifndef NODE_API_PROMOTION_EXCERPTS_H
#define NODE_API_PROMOTION_EXCERPTS_H

#include "promotion/evaluation/evidence_wanted.h"

/* For routes that only evaluate promotions: have the excerpts of scan results made that the gates
 * lack (promotion/gates/scan_judge.h), so that the answer is final and not "wait". Excerpts
 * change no result, so even a read or a dry run may store them. The step that calls one of these
 * functions is called again afterwards; they look only once. */

struct api_call;
struct pipeline;

/* The route's state. */
struct excerpts_state {
    bool has_looked;
    struct evidence_wanted wanted;
};

/* For a view of this evaluated promotion. If it returns true, the view must not answer yet. */
bool excerpts_are_awaited(struct api_call *call, const struct promotion *promotion,
                          const struct evaluation *evaluation);
/* The state_release of such a route. */
void excerpts_release(void *state);
/* For a change step: all open promotions of a pipeline, under this proposed document. */
void excerpts_prepare_trial(struct api_call *call, const struct pipeline *pipeline);

#endif
