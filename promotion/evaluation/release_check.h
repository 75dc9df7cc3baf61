#ifndef PROMOTION_EVALUATION_RELEASE_CHECK_H
#define PROMOTION_EVALUATION_RELEASE_CHECK_H

#include "promotion/wording/message.h"

#include <stdint.h>

/* The check "releases". A promotion is superseded if a release changed after its user decided: it
 * would bring back an image that was withdrawn since the request, or it is a rollback whose preview
 * was out of date at its request, or whose work another one has done. */

struct buffer;
struct catalog_txn;
struct gate_outcome;
struct pipeline;
struct promotion;
struct promotion_item;
struct stage;

/* Returns true, with a failed outcome, if the planned promotion can no longer commit. */
bool release_check_fails(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, struct gate_outcome *out);
/* Returns true, with a failed outcome, if the promotion has to wait. That happens only at LEVEL_11
 * (promotion/evaluation/migrations/level_11.h). Afterwards, the plan itself fails. */
bool release_check_blocks(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct gate_outcome *out);

/* Would this item of an open promotion of the pipeline stop if its image were withdrawn in the
 * stage? That is so in its target and in the target's sources. Then this appends the item's
 * repository in the stage to out. */
bool release_check_depends_on(const struct pipeline *pipeline, const struct stage *stage,
                              const struct promotion *promotion, const struct promotion_item *item,
                              struct buffer *out);

/* --- for promotion/evaluation/migrations/ ----------------------------------------------------- */

/* Writes a failure of this check with the next step, but without its text. */
void release_check_refuse(struct gate_outcome *out, struct message text, struct message next);
/* Is it a manual request from after that time? */
bool promotion_is_requested_after(const struct promotion *promotion, uint64_t time_ms);

#endif
