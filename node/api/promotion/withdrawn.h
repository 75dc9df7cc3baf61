#ifndef NODE_API_PROMOTION_WITHDRAWN_H
#define NODE_API_PROMOTION_WITHDRAWN_H

#include <jansson.h>

/* What users see of the releases that a rollback withdraws. */

struct catalog_txn;
struct exchange;
struct pipeline;
struct promotion;
struct stage;

/* The ids of the open promotions that the caller may see, and that stop if these releases of the
 * stage are withdrawn. withdrawn: [{"repository", "digest"}]. The caller owns the list. */
json_t *withdrawn_stops_json(const struct exchange *exchange, struct catalog_txn *txn,
                             const struct pipeline *pipeline, const struct stage *stage,
                             const json_t *withdrawn);

/* Complete the members "withdrawn" and "deleted_tags" of a promotion's view, if it has them: remove
 * what the caller may not see, and add versions. While it is open, add "stops", and say in
 * "is_withdrawn" which releases are withdrawn already. */
void withdrawn_describe(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct promotion *promotion, json_t *document);

#endif
