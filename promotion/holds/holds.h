#ifndef PROMOTION_HOLDS_HOLDS_H
#define PROMOTION_HOLDS_HOLDS_H

#include "base/bytes.h"
#include "promotion/record/hold_records.h"

/* The commands that set and lift holds. */

struct command_context;
struct command_id;

/* In apply, after a rollback of an automatic stage: hold the automatic promotions that its terms
 * name, because the next build usually has the same defect. */
void hold_automatic(const struct command_context *context, const struct promotion *rollback);

/* ERROR_EXISTS: the id is taken. ERROR_TOO_LARGE: HOLDS_MAX are in force, or the limit for
 * holds of teams is reached. */
void command_hold_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct hold *hold);
/* The same for a freeze, from LEVEL_12 on, with its from_ms and for_ms. If it repeats an earlier
 * one, nothing changes, and the result's body is the packed id of that. */
void command_freeze_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct hold *hold);
/* ERROR_NOT_FOUND. */
void command_hold_lift(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes hold, struct bytes reason);

#endif
