#ifndef NODE_API_RETENTION_PREVIEW_BATCH_H
#define NODE_API_RETENTION_PREVIEW_BATCH_H

#include "store/catalog/retention/retention_rules.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Previews many drafts of retention rules in one walk over the repositories. Each draft is taken as
 * if it alone had been put, so its result is that of preview_run() (node/api/retention/preview.h).
 */

constexpr unsigned PREVIEW_BATCH_ROWS = 10; /* Tags that are listed for each draft. */

struct catalog;
struct exchange;

/* drafts: at most RETENTION_RULES_MAX checked rules, or NULL in place of an invalid one. Returns a
 * list in their order, which the caller owns: {"tags", "remove": [{"repository", "tag",
 * "retention"}]}, or null for NULL. The viewer, threads, transactions and cancellation: as for
 * preview_run().
 */
json_t *preview_batch_run(struct catalog *catalog, const struct exchange *viewer,
                          const struct retention_rule *const *drafts, size_t n, uint64_t now_ms);

#endif
