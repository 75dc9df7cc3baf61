#ifndef STORE_CATALOG_DEPARTURE_H
#define STORE_CATALOG_DEPARTURE_H

#include "base/bytes.h"

#include <stdint.h>

/* The member that is about to be removed. Pushes do not rely on its copies if they can help it, so
 * that soon no content depends on it (docs/decisions/0020-placement.md).
 *
 * The mark changes neither the placement nor what apply accepts, and it ends by itself. A removal
 * that is abandoned therefore leaves nothing to undo. */

struct catalog_txn;
struct command_id;

constexpr uint64_t DEPARTURE_MS = 3600 * 1000;

/* Its id; 0: there is none. The member may have left since. */
uint64_t catalog_departing(struct catalog_txn *txn);

/* Mark the member for DEPARTURE_MS, in place of any other. Needs LEVEL_10. */
void command_member_depart(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t member);

#endif
