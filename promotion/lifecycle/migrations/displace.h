#ifndef PROMOTION_LIFECYCLE_MIGRATIONS_DISPLACE_H
#define PROMOTION_LIFECYCLE_MIGRATIONS_DISPLACE_H

#include "store/catalog/name.h"

#include <stddef.h>

/* What a commit does to the promotions that wait to enter the same repositories.
 *
 * An automatic commit removes from older automatic ones the items that it would succeed, or whose
 * tag it took. Newer ones keep their items, and then expect its images under their tags. A manual
 * commit removes the items whose tag it took. Each promotion that changes gets a new plan, and one
 * without items is superseded.
 *
 * With forward_only or a channel, no commit takes a tag from an item that belongs after it, and
 * manual promotions get a new plan too. A hotfix gives up the channel, and keeps waiting. The
 * functions run in apply, and do nothing below LEVEL_9.
 */

struct catalog_txn;
struct command_context;
struct pipeline;
struct promotion;
struct promotion_item;
struct stage;

struct displacement {
    /* Private. */
    struct displaced *list;
    size_t n;
};

/* Call it before the planned promotion enters its stage, because it reads the earlier releases. */
void displacement_find(const struct command_context *context, const struct pipeline *pipeline,
                       const struct promotion *promotion, struct displacement *out);
/* Call it after the promotion was saved as committed. */
void displacement_apply(const struct command_context *context, const struct pipeline *pipeline,
                        const struct promotion *promotion, struct displacement *displacement);
void displacement_release(struct displacement *displacement);

/* For previews: would the waiting promotion get a new plan with all its images, although the commit
 * moves one of its tags? */
bool displacement_spares(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *commit, const struct promotion *waiting);

/* If the item brings further tags of a release that its target has, add that release's version tag,
 * which a "version" gate asks for. With forward_only, a commit ID stands in, because the check
 * "history" lets a tag return only under a name. The item borrows the tag's name from `name`.
 * Returns false if it added nothing. */
bool replan_repeat_version(struct catalog_txn *txn, const struct stage *stage,
                           struct promotion_item *item, char name[TAG_MAX_SIZE + 1]);

#endif
