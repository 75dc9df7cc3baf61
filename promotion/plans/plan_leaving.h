#ifndef PROMOTION_PLANS_PLAN_LEAVING_H
#define PROMOTION_PLANS_PLAN_LEAVING_H

#include "base/bytes.h"
#include "base/error.h"

/* The part of a rollback's plan that takes releases out of a stage and deletes tags. These
 * functions do nothing for other promotions. Private to promotion/plans/plan.c. */

struct catalog_txn;
struct pipeline;
struct promotion;
struct promotion_request;
struct stage;

/* Fill in the terms, and the images that leave. ERROR_MANIFEST_UNKNOWN, ERROR_NOT_FOUND: an image
 * or the revision does not exist. */
enum error plan_leaving_resolve(struct catalog_txn *txn, const struct pipeline *pipeline,
                                const struct stage *stage, const struct promotion_request *request,
                                struct promotion *out, struct reason *why);
/* For sorted items with their targets. ERROR_INVALID: the items contradict each other.
 * ERROR_CONFLICT: a repository would be left without a current release, or forward_only
 * refuses the rollback. */
enum error plan_leaving_check(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion *promotion, struct reason *why);
/* Append what the plan's hash must cover. */
void plan_leaving_pack(struct catalog_txn *txn, const struct promotion *promotion,
                       struct buffer *out);

/* Has one of the items that leave a `release`? */
bool rollback_request_names_release(const struct promotion_request *request);

#endif
