#ifndef NODE_API_CLUSTER_ERRANDS_H
#define NODE_API_CLUSTER_ERRANDS_H

#include "node/core/route.h"

/* This node's attempts at the errands of other members (node/core/peers/errand.h). Its own rules
 * judge each address. The table ends with a row of zeros. */
extern const struct route routes_errands_of_peers[];

#endif
