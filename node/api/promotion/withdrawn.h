#ifndef NODE_API_PROMOTION_WITHDRAWN_H
#define NODE_API_PROMOTION_WITHDRAWN_H

#include "base/bytes.h"

#include <jansson.h>

/* What users see of the releases that a rollback withdraws. */

struct access_view;
struct catalog_txn;
struct digest;
struct exchange;
struct pipeline;
struct promotion;
struct stage;

/* The schema Withdrawal of docs/openapi.yaml, for the rollback by which the image is
 * withdrawn, for a caller who may see the repository. JSON's null if it is not withdrawn, or if
 * that rollback was cut from the history. The caller owns the result. */
json_t *withdrawn_by_json(struct catalog_txn *txn, const struct access_view *access,
                          struct bytes repository, const struct digest *digest);

/* The ids of the open promotions that the caller may see, and that stop if these releases of the
 * stage are withdrawn. withdrawn: [{"repository", "digest"}]. The caller owns the list. */
json_t *withdrawn_stops_json(const struct exchange *exchange, struct catalog_txn *txn,
                             const struct pipeline *pipeline, const struct stage *stage,
                             const json_t *withdrawn);

/* Complete the view of a rollback. In "withdrawn" and "deleted_tags", remove what the caller may
 * not see, and add versions. Add "kept_tags", which stay on withdrawn images and may still be
 * deployed. While it is open,
 * add "stops", "is_withdrawn" for each release, and "undoes": the earlier rollbacks whose
 * withdrawals it ends. */
void withdrawn_describe(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct promotion *promotion, json_t *document);

#endif
