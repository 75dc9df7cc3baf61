#ifndef PROMOTION_VIEWS_PEOPLE_FINDINGS_H
#define PROMOTION_VIEWS_PEOPLE_FINDINGS_H

#include <jansson.h>

/* Where a pipeline counts people otherwise than its document suggests. For `caisson doctor`. */

struct catalog_txn;
struct pipeline;

/* Appends {"pipeline", "what", "effect", "because", "remedy"} to the list for each gate or vote
 * that keeps its former meaning, and for each account that has the name of a deleted one, but not
 * its place. */
void people_findings_add(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *list);

#endif
