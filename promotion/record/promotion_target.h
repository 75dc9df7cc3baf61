#ifndef PROMOTION_RECORD_PROMOTION_TARGET_H
#define PROMOTION_RECORD_PROMOTION_TARGET_H

#include "base/bytes.h"

#include <stdbool.h>

struct catalog_txn;

/* Does the promotion with this id exist, and lead to this stage of this pipeline? This reads only
 * the start of the record and copies nothing, so a walk over many promotions can skip the others
 * without promotion_load(). Defined in promotion.c, which knows the format of the record. */
bool promotion_leads_to(struct catalog_txn *txn, struct bytes id, struct bytes pipeline,
                        struct bytes stage);

#endif
