#ifndef NODE_API_CLUSTER_TAKE_OVER_H
#define NODE_API_CLUSTER_TAKE_OVER_H

#include "node/core/route.h"

#include <jansson.h>

/* POST /api/v1/sites/{site}/take-over begins or continues a take-over, without a quorum. */

struct worker;

extern const struct route routes_take_over[];

/* Adds "unfenced" and a warning for each such node to the JSON of /api/v1/cluster, if the cluster
 * began with a take-over. */
void take_over_add_status(struct worker *worker, json_t *cluster);

#endif
