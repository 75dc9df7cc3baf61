#ifndef NODE_API_ACCESS_ROBOTS_H
#define NODE_API_ACCESS_ROBOTS_H

#include "node/core/route.h"

/* Robots and their keys. The table ends with a row of zeros.
 *
 *   GET    /api/v1/robots                 {"robots": [{"name", "person", "bindings", "keys"}]}
 *   GET    /api/v1/robots/{robot}
 *   PUT    /api/v1/robots/{robot}         {"person", "bindings", "expires": "90d"}: create; 201
 *                                         {"name", "key", "expires"}
 *   PATCH  /api/v1/robots/{robot}         {"person", "bindings", "owner"}; omitted members stay
 *   POST   /api/v1/robots/{robot}/keys    {"overlap": "24h", "expires"}: a further key; 201
 *   DELETE /api/v1/robots/{robot}         204
 *   DELETE /api/v1/robots/{robot}/keys/{key}   revoke the key with this name; 204
 *
 * A key is made here and shown once; the log contains only its SHA-256. */
extern const struct route routes_robots[];

/* A file can also change a robot. Nobody learns the key of one that it creates: `caisson robot
 * rotate` gives the first. */
extern const struct setting_handler robot_handler;

#endif
