#ifndef NODE_API_PROMOTION_HOLD_JSON_H
#define NODE_API_PROMOTION_HOLD_JSON_H

#include <jansson.h>
#include <stdint.h>

struct catalog_txn;
struct hold;

/* view_hold() for lists that have scheduled freezes. "since" is when the hold takes effect, and
 * "scheduled" is true until then. The caller owns the result. */
json_t *hold_json(struct catalog_txn *txn, const struct hold *hold, uint64_t now_ms);

#endif
