#ifndef PROMOTION_LIFECYCLE_LINKED_DECIDE_H
#define PROMOTION_LIFECYCLE_LINKED_DECIDE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/plans/linked.h"

/* The command promotion.decide-linked: one approval, rejection or cancellation for several linked
 * promotions (promotion/plans/linked.h). Each of them is decided by the rules for a single
 * promotion. If the decision is refused for the first one, it is recorded for none. If it is
 * refused for another one, it is still recorded for the rest. */

struct command_context;
struct command_id;
struct outcome;
struct promotion_result;
struct unpacker;

/* These numbers are stored in the log. */
enum linked_verb : uint8_t { LINKED_APPROVE = 0, LINKED_REJECT = 1, LINKED_CANCEL = 2 };

/* All bytes are borrowed. */
struct linked_decision {
    enum linked_verb verb;
    struct bytes comment;
    struct bytes ids[LINKED_MAX];
    struct digest plan_hashes[LINKED_MAX]; /* The plans that the user saw. Unused to cancel. */
    size_t n;
};

/* The command fails like promotion.approve or promotion.cancel for the first promotion, and with
 * ERROR_INVALID if another one is not linked to the first. */
void command_promotion_decide_linked(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, const struct linked_decision *decision);
void apply_promotion_decide_linked(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome);

/* Read the command's result into out, which has room for LINKED_MAX and borrows from body. There
 * is one result for each promotion, or only the first if that is a refusal. ERROR_INVALID. */
enum error linked_results_read(struct bytes body, struct promotion_result *out, size_t *n);

#endif
