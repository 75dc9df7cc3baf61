#ifndef PROMOTION_EVALUATION_HISTORY_CHECK_H
#define PROMOTION_EVALUATION_HISTORY_CHECK_H

#include "base/bytes.h"

#include <jansson.h>

/* The check "history" tells people what the stage's record says against the images of a plan
 * (promotion/releases/objection.h). It fails if the plan goes backward, and can then be overridden
 * like a gate. Otherwise it warns, as it always does in a pipeline with forward_only: false.
 *
 * It judges manual and automatic promotions from LEVEL_10 on. In all functions, the promotion is
 * planned or loaded, and leads to the stage. */

/* For advice: what lets an image return in spite of forward_only. */
#define HISTORY_NEW_NAME "a new, higher version or a new commit ID"

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct promotion_item;
struct stage;

/* Returns false, and leaves out alone, if there is nothing to tell. Overrides do not count. */
bool history_check(struct catalog_txn *txn, const struct stage *stage,
                   const struct promotion *promotion, struct gate_outcome *out);
/* The same for an item that nobody has requested, so the outcome is only a warning. *is_ruled_out:
 * do not propose it, because the stage has taken the release out, or would refuse it. */
bool history_check_foresee(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion_item *item, struct gate_outcome *out,
                           bool *is_ruled_out);
/* Does the check fail? Such a promotion must not stand in the way of others. */
bool history_check_fails(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion);
/* Adds the check's outcome to the details of an audit record, as "warning": {"code", "text"}. */
void history_check_add_warning(const struct gate_outcome *outcome, json_t *details);
/* The texts tell tags and decisions of the target stage. For a reader who may not see those, this
 * says what the code means for an image, such as "was replaced". NULL: it is no code of this check.
 */
const char *history_check_meaning(struct bytes code);

#endif
