#ifndef NODE_API_PROMOTION_EXCERPTS_H
#define NODE_API_PROMOTION_EXCERPTS_H

#include "base/error.h"
#include "promotion/evaluation/evidence_wanted.h"

#include <stdbool.h>

/* For routes that only evaluate promotions: have the excerpts of scan results made that the gates
 * lack (promotion/gates/scan_judge.h), so that the answer is final and not "wait". Excerpts
 * change no result, so even a read or a dry run may store them. Both functions are for a change
 * step, which is then called again; they look only once. */

struct api_call;
struct pipeline;

/* The route's state. */
struct excerpts_state {
    bool has_looked;
    struct evidence_wanted wanted;
};

/* For the promotion in the path. */
enum error excerpts_prepare(struct api_call *call) MUST_USE;
/* For all open promotions of a pipeline, under this proposed document. */
void excerpts_prepare_trial(struct api_call *call, const struct pipeline *pipeline);

#endif
