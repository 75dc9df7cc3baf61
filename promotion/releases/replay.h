#ifndef PROMOTION_RELEASES_REPLAY_H
#define PROMOTION_RELEASES_REPLAY_H

#include "base/bytes.h"

#include <stdint.h>

/* Finds the releases of a repository from its tags, where no stored list covers them. The tags
 * enter in the order in which they were set, by the same rules as the items of a promotion. Private
 * to promotion/releases/. */

struct releases;

constexpr unsigned REPLAY_TAGS_MAX = 1000; /* The newest ones. */

/* Let the tags that were set after after_ms, up to the instant, enter releases->list. If there are
 * more than REPLAY_TAGS_MAX, it also adds the older channels that have no digit. */
void replay_tags(struct releases *releases, uint64_t after_ms);
/* Add a channel of today that the list lacks, with its release. That one succeeds no other. */
void replay_channel(struct releases *releases, struct bytes tag);

#endif
