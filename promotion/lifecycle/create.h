#ifndef PROMOTION_LIFECYCLE_CREATE_H
#define PROMOTION_LIFECYCLE_CREATE_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Creating a promotion from a request. */

struct catalog_txn;
struct command_context;
struct outcome;
struct pipeline;
struct promotion;
struct promotion_request;
struct unpacker;

/* Check the grammar and the counts of a request. ERROR_INVALID with a sentence. */
enum error promotion_request_check(const struct promotion_request *request, struct reason *why);

/* Plan the request and store it as an open promotion, in which the caller has filled in id, key and
 * requester. Errors change nothing. */
enum error apply_open(const struct command_context *context, const struct pipeline *pipeline,
                      const struct promotion_request *request, struct promotion *promotion,
                      struct reason *why);

/* Applies promotion.create-linked (promotion/plans/linked.h). */
void apply_promotion_create_linked(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome);

/* Applies promotion.create-rollback, which command_promotion_create() writes if it is needed. */
void apply_promotion_create_rollback(const struct command_context *context, struct unpacker *body,
                                     struct outcome *outcome);
/* Details of a plan for the audit trail. */
json_t *apply_plan_details(const struct promotion *promotion);

/* For a preview: would apply refuse to open this planned promotion? It fails like
 * stage_supersede(), and changes nothing. */
enum error create_foresee(struct catalog_txn *txn, const struct pipeline *pipeline,
                          const struct promotion *plan, uint64_t now_ms, struct reason *why);

#endif
