#ifndef PROMOTION_LIFECYCLE_SUPERSEDE_H
#define PROMOTION_LIFECYCLE_SUPERSEDE_H

#include "base/error.h"

/* Ending waiting promotions when another one is requested or committed. All functions run in
 * apply. */

struct command_context;
struct promotion;
struct stage;

/* The limit on automatic promotions that wait to enter one repository. At the limit the newest
 * makes room, not the oldest, which is closest to the end of its soak. */
#define AUTOMATIC_WAITING_MAX 16

/* Apply the stage's "supersede" rule to promotions that wait for the same tag, before a new,
 * planned one is saved. An automatic promotion ends only automatic ones, whatever the rule.
 * ERROR_CONFLICT with a sentence: the rule is "fail", and another promotion waits. */
enum error stage_supersede(const struct command_context *context, const struct stage *stage,
                           const struct promotion *promotion, struct reason *why) MUST_USE;
/* After an automatic promotion was committed: end the older automatic ones that lead to the same
 * repositories, since their images are outdated. */
void supersede_older(const struct command_context *context, const struct promotion *promotion);

#endif
