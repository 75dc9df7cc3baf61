#ifndef PROMOTION_RELEASES_MIGRATIONS_LEVEL_8_H
#define PROMOTION_RELEASES_MIGRATIONS_LEVEL_8_H

#include "base/bytes.h"
#include "promotion/releases/presence.h"

#include <stdint.h>

/* How apply guessed a stage's releases from its tags before LEVEL_9. A cluster with members
 * of version 0.8 must get the same results on every node, so never change these functions, and do
 * not use them for anything new. */

/* As presence_find(). */
enum presence level_8_presence(struct catalog_txn *txn, const struct stage *stage,
                               struct bytes repository, const struct digest *digest,
                               size_t *reads_left);
/* The time of the oldest promotion to the repository whose tags retention keeps for rollbacks.
 * UINT64_MAX: none is kept. 0: all are kept, also while the order of old tags is unknown, or if
 * there are too many tags to search. */
uint64_t level_8_revisions_since(struct catalog_txn *txn, const struct stage *stage,
                                 struct bytes repository);
/* The first declared channel that points to the image, borrowed from the stage, or NULL. */
const char *level_8_channel_of(struct catalog_txn *txn, const struct stage *stage,
                               struct bytes repository, const struct digest *digest);

#endif
