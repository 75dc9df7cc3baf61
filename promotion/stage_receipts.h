#ifndef PROMOTION_STAGE_RECEIPTS_H
#define PROMOTION_STAGE_RECEIPTS_H

#include "base/bytes.h"

#include <stdbool.h>

/* Stage receipts: signed attestations that an image has entered a stage, for admission control. */

struct catalog_txn;

/* How long others wait for the receipts of a promotion, from its commit. */
#define STAGE_RECEIPTS_WAIT_MS 5000u

/* True while the leader has yet to store a receipt for an image of this committed promotion. One
 * lookup; false for an empty or unknown id. */
bool stage_receipts_are_pending(struct catalog_txn *txn, struct bytes promotion);

#endif
