#ifndef NODE_API_ACCESS_GROUPS_H
#define NODE_API_ACCESS_GROUPS_H

#include "node/core/route.h"

/* Groups. The table ends with a row of zeros.
 *
 *   GET    /api/v1/groups           {"groups": [...]}, each like the one below
 *   GET    /api/v1/groups/{group}   {"name", "members", "bindings"(, "deny", "outside")}
 *   PUT    /api/v1/groups/{group}   {"members": ["ann", "group:web"], "bindings", "deny",
 *                                   "outside": ["corp:CN=Web,..."]}; omitted members stay
 *   DELETE /api/v1/groups/{group}   204 */
extern const struct route routes_groups[];
extern const struct setting_handler group_handler;

#endif
