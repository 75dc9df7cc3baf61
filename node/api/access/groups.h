#ifndef NODE_API_ACCESS_GROUPS_H
#define NODE_API_ACCESS_GROUPS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Groups. The table ends with a row of zeros.
 *
 *   GET    /api/v1/groups           {"groups": [...]}, each like the one below
 *   GET    /api/v1/groups/{group}   {"name", "members", "bindings"(, "deny", "outside")}
 *   PUT    /api/v1/groups/{group}   {"members": ["ann", "group:web"], "bindings", "deny",
 *                                   "outside": ["corp:CN=Web,..."]}; omitted members stay
 *   DELETE /api/v1/groups/{group}   204 */
extern const struct route routes_groups[];

/* --- for settings in files (node/api/config/kinds.h) ------------------------------------------ */

struct api_call;
struct catalog_txn;

/* All groups as GET shows them. The caller owns the list. */
json_t *groups_export(struct catalog_txn *txn);
enum error group_put(struct api_call *call);
enum error group_delete(struct api_call *call);

#endif
