#ifndef NODE_CORE_CONTROL_FLOOR_H
#define NODE_CORE_CONTROL_FLOOR_H

#include "base/error.h"

/* A node serves clients and runs jobs only if its catalog has reached LEVEL_FLOOR
 * (store/catalog/level.h). The router, the jobs' timer and /readyz ask here, so no other code in
 * node/ needs to know the levels below it. */

struct worker;

/* Like catalog_floor_check(), but costs nothing once the floor is reached. From any thread. */
enum error floor_check(struct worker *worker, struct reason *why);

#endif
