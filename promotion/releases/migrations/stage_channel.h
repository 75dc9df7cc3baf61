#ifndef PROMOTION_RELEASES_MIGRATIONS_STAGE_CHANNEL_H
#define PROMOTION_RELEASES_MIGRATIONS_STAGE_CHANNEL_H

#include "promotion/releases/releases.h"

/* The rule of a stage's setting "channel": which images take that tag without being asked to. It
 * runs in apply. Items lead to the repository of `target`, whose releases are
 * open for now. */

/* True if the item sets a tag, and its image follows the one that has the channel. A lower version
 * does not, and neither does a pre-release, a variant or a version of another format. If no current
 * release has the channel, the leader stands in. An earlier commit does take it, so
 * that the check "history" sees an old job. */
bool stage_channel_moves_to(const struct releases *target, const struct promotion_item *item);

/* Two items of one promotion could both take the channel. Does the first get it? */
bool stage_channel_prefers(const struct releases *target, const struct promotion_item *item,
                           const struct promotion_item *other);

/* Does a promotion of this kind leave out the tag, if that would move to a lower version? That is
 * so for the stage's channel. With forward_only, it is so for all tags of automatic promotions,
 * because nobody is there to leave them out. It is never so below LEVEL_11. */
bool stage_channel_yields(struct catalog_txn *txn, const struct stage *stage, bool is_automatic,
                          struct bytes tag);

#endif
