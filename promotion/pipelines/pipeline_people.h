#ifndef PROMOTION_PIPELINES_PIPELINE_PEOPLE_H
#define PROMOTION_PIPELINES_PIPELINE_PEOPLE_H

#include "base/error.h"

/* The people of a document that comes into force. */

struct catalog_txn;
struct pipeline;

/* ERROR_INVALID: a gate or the vote can never pass, because it lists too few people. Those that
 * keep their former meaning (promotion/policy/kept_meanings.h) are judged by that. Below LEVEL_12,
 * it refuses nothing. txn: NULL to ask about a new pipeline in a cluster at the newest level. */
enum error pipeline_people_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                                 struct reason *why);
/* In apply, when the document comes into force: the gates and the vote that it has changed or
 * removed lose their former meaning for good. */
void pipeline_people_retain(struct catalog_txn *txn, const struct pipeline *pipeline);

#endif
