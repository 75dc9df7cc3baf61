#ifndef PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_CHOICE_H
#define PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_CHOICE_H

#include "promotion/releases/rollback_preview.h"

/* How far the rollback of a named release goes below LEVEL_12. It runs outside of apply. */

/* rollback_choose() for a named release. *began_ms gets the time of the first change to undo, or 0.
 */
enum error level_11_choose_named(struct catalog_txn *txn, const struct rollback_wish *wish,
                                 struct rollback_choice *out, uint64_t *began_ms,
                                 struct reason *why);

#endif
