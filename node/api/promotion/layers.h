#ifndef NODE_API_PROMOTION_LAYERS_H
#define NODE_API_PROMOTION_LAYERS_H

#include "base/json.h"

/* What this node knows about the copies that a promotion waits for (promotion/evaluation/storage.h)
 * that the catalog does not: whether something stops it. Call from any worker. */

struct evaluation;
struct worker;

/* Does the promotion wait only for layers, with no known obstacle? */
bool layers_are_coming(struct worker *worker, const struct evaluation *evaluation);
/* Add the obstacle to "gates" and "summary" of the promotion's document, or else "is_fetching" if
 * layers_are_coming(). */
void layers_explain(struct worker *worker, const struct evaluation *evaluation, json_t *document);

#endif
