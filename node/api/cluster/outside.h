#ifndef NODE_API_CLUSTER_OUTSIDE_H
#define NODE_API_CLUSTER_OUTSIDE_H

#include "node/core/route.h"

/* GET /api/v1/cluster/services: each node checks now whether it can use the webhooks, the services
 * of gates, the directories and the issuers. Errands hide the trouble of one node
 * (node/core/peers/errand.h), and this shows it. Tables end with a row of zeros. */
extern const struct route routes_outside[];
extern const struct route routes_outside_of_peers[];

#endif
