#ifndef PROMOTION_LIFECYCLE_SUPERSEDE_H
#define PROMOTION_LIFECYCLE_SUPERSEDE_H

#include "base/bytes.h"
#include "base/error.h"

/* Ending waiting promotions when another one is requested or committed. All functions run in
 * apply. */

struct catalog_txn;
struct command_context;
struct promotion;
struct stage;

/* The limit on automatic promotions that wait to enter one repository. At the limit the newest
 * makes room, not the oldest, which is closest to the end of its soak. */
constexpr int AUTOMATIC_WAITING_MAX = 16;

/* Apply the stage's "supersede" rule to promotions that wait for the same tag, before a new,
 * planned one is saved, or an automatic one that has got further tags. Whatever the rule, an
 * automatic promotion ends only automatic ones, and only if it shares a tag with each of their
 * items. Do not call it for a promotion that fails the check "history". ERROR_CONFLICT with a
 * sentence: the rule is "fail", and another promotion waits. */
enum error stage_supersede(const struct command_context *context, const struct stage *stage,
                           const struct promotion *promotion, struct reason *why);
/* For a preview of a manual promotion: returns the same error, and changes nothing. */
enum error stage_supersede_check(struct catalog_txn *txn, const struct stage *stage,
                                 const struct promotion *promotion, struct reason *why);
/* End an open promotion. Its text is "promotion ID", followed by why. */
void supersede_one(const struct command_context *context, struct bytes id,
                   const struct promotion *by, const char *why);
/* Is the other promotion an automatic one that leads to one of the same repositories? */
bool supersede_is_automatic_neighbour(const struct promotion *promotion,
                                      const struct promotion *other);

/* After an automatic promotion was committed below LEVEL_9: end all older automatic ones
 * that lead to one of its repositories. Members of version 0.8 must get the same result, so never
 * change this. From that level on, see promotion/lifecycle/migrations/displace.h. */
void supersede_older_at_level_8(const struct command_context *context,
                                const struct promotion *promotion);

/* For a preview: would the waiting promotion stay open after the commit of one that sets the same
 * tag? */
bool supersede_spares(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *commit, const struct promotion *waiting);
/* For a preview: would a manual request end the waiting promotion, at once or by its commit? */
bool supersede_foresee(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *request, const struct promotion *waiting);

#endif
