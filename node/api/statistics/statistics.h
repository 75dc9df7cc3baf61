#ifndef NODE_API_STATISTICS_STATISTICS_H
#define NODE_API_STATISTICS_STATISTICS_H

#include "node/core/route.h"

/* GET /api/v1/statistics: series over time, for the cluster, a remote or a pipeline. */
extern const struct route routes_statistics[];

#endif
