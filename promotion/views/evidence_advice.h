#ifndef PROMOTION_VIEWS_EVIDENCE_ADVICE_H
#define PROMOTION_VIEWS_EVIDENCE_ADVICE_H

#include <jansson.h>

/* Tells users where to attach missing evidence if the promotion's source accepts no pushes, and how
 * it gets from there to the promotion. A gate's "fix" is stored, and only says what to attach. This
 * advice must never be stored. */

struct catalog_txn;
struct gate_outcome;
struct pipeline;
struct promotion;

/* Set "advice" in the view of a gate about evidence that does not pass, unless its "fix" is enough.
 * promotion: planned with this pipeline. */
void evidence_advice_add(struct catalog_txn *txn, const struct pipeline *pipeline,
                         const struct promotion *promotion, const struct gate_outcome *outcome,
                         json_t *gate);

#endif
