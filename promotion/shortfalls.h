#ifndef PROMOTION_SHORTFALLS_H
#define PROMOTION_SHORTFALLS_H

#include <jansson.h>

/* Gates and votes of the pipelines in force that cannot pass, because the accounts that they wait
 * for do not exist, or may not approve. For `caisson doctor`, and for the warnings of dry runs. */

struct catalog_txn;

/* [{"pipeline", "what": "the gate 4eyes of stage prod", "because"}]. The caller owns the list. */
json_t *shortfalls_find(struct catalog_txn *txn);
/* A sentence for each shortfall of `after` that `before` does not have. The caller owns the list.
 */
json_t *shortfalls_warn(const json_t *before, const json_t *after);

#endif
