#ifndef NODE_API_ACCESS_ROBOTS_H
#define NODE_API_ACCESS_ROBOTS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Robots and their keys. The table ends with a row of zeros.
 *
 *   GET    /api/v1/robots                 {"robots": [{"name", "person", "bindings", "keys"}]}
 *   GET    /api/v1/robots/{robot}
 *   PUT    /api/v1/robots/{robot}         {"person", "bindings", "expires": "90d"}: create; 201
 *                                         {"name", "key", "expires"}
 *   POST   /api/v1/robots/{robot}/keys    {"overlap": "24h", "expires"}: a further key; 201
 *   DELETE /api/v1/robots/{robot}         204
 *
 * A key is made here and shown once; the log contains only its SHA-256. */
extern const struct route routes_robots[];

/* --- for settings in files (node/api/config/kinds.h) ------------------------------------------ */

struct api_call;
struct catalog_txn;

/* The caller owns the list. */
json_t *robots_export(struct catalog_txn *txn);
/* A file can also change a robot. Nobody learns the key of one that it creates: `caisson robot
 * rotate` gives the first. */
enum error robot_put(struct api_call *call);
enum error robot_delete(struct api_call *call);

#endif
