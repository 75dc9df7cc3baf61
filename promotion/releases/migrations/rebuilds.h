#ifndef PROMOTION_RELEASES_MIGRATIONS_REBUILDS_H
#define PROMOTION_RELEASES_MIGRATIONS_REBUILDS_H

#include "promotion/releases/migrations/build_name.h"

/* A job that runs again may release another digest under the name of a current release. That is the
 * same release to its team, so it neither fixes it nor keeps it from being rolled back. The
 * search for a rollback finds nothing below LEVEL_11. */

/* Takes a version or a commit ID, in any spelling. If a current release has that name, this returns
 * the tag that gave it the name, which is borrowed from the transaction. Otherwise it is empty. */
struct bytes rebuilds_find_current(const struct releases *now, struct bytes tag);

/* For a tag that rebuilds_find_current() has found, and the time at which its release entered:
 * returns when the first build of that name got it. That is entered_ms if there was no other. */
uint64_t rebuilds_first_ms(const struct releases *now, struct bytes tag, uint64_t entered_ms);

/* Returns true, and writes the rollback's id, if the item is a rebuild of a release that an open
 * rollback would withdraw. */
bool rebuilds_find_rollback(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char id[PROMOTION_ID_SIZE + 1]);

#endif
