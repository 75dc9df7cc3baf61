#ifndef NODE_API_PROMOTION_EXCERPTS_H
#define NODE_API_PROMOTION_EXCERPTS_H

#include "base/bytes.h"
#include "promotion/evaluation/evidence_wanted.h"

/* For routes that only evaluate promotions: have the excerpts of scan reports made that the gates
 * lack (promotion/gates/scan_judge.h), so that the answer is final and not "wait". Excerpts
 * change no result, so even a read or a dry run may store them. The step that calls one of these
 * functions is called again afterwards; they look again for as long as that makes progress. */

struct api_call;
struct import_request;
struct pipeline;

/* The route's state. */
struct excerpts_state {
    unsigned n_rounds;
    bool has_recorded; /* In the last round. */
    struct evidence_wanted wanted;
};

/* For a view of this evaluated promotion. If it returns true, the view must not answer yet. */
bool excerpts_are_awaited(struct api_call *call, const struct promotion *promotion,
                          const struct evaluation *evaluation);
/* The state_release of such a route. */
void excerpts_release(void *state);
/* For a change step: all open promotions of a pipeline, under this proposed document. */
void excerpts_prepare_trial(struct api_call *call, const struct pipeline *pipeline);
/* For the change step of an import, which needs the forms of attachments' layers in the same way
 * (promotion/record/layer_forms.h). If it
 * returns true, the step must not write its command yet. */
bool excerpts_prepare_import(struct api_call *call, const struct import_request *request);

#endif
