#ifndef PROMOTION_RELEASES_QUARANTINED_H
#define PROMOTION_RELEASES_QUARANTINED_H

#include "base/bytes.h"

struct catalog_txn;
struct digest;
struct stage;

/* Would a quarantine keep this image of the stage's repository from entering it at now_ms, which is
 * a time of day? */
bool image_is_quarantined(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, const struct digest *digest, uint64_t now_ms);

#endif
