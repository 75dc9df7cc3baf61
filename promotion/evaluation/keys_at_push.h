#ifndef PROMOTION_EVALUATION_KEYS_AT_PUSH_H
#define PROMOTION_EVALUATION_KEYS_AT_PUSH_H

#include "base/digest.h"

#include <stdint.h>

/* Evidence is verified on demand, so the key of a failed result may be removed or expire before
 * anything has read the result. A layer that the present keys refuse is therefore verified once
 * more, with the keys and the time of its push. The results that this finds can only block
 * (promotion/record/signed_results.h). */

struct catalog_txn;
struct evidence_task;
struct pipeline;

/* The pipeline as it was when this layer of the task's evidence was first pushed, and that time of
 * day. Call pipeline_release() on the result. NULL: it had no keys. */
struct pipeline *keys_at_push(struct catalog_txn *txn, const char *pipeline,
                              const struct evidence_task *task, const struct digest *layer,
                              uint64_t *time_ms);

#endif
