#ifndef CLI_DOCTOR_CLUSTER_LAYOUT_H
#define CLI_DOCTOR_CLUSTER_LAYOUT_H

#include <jansson.h>

struct findings;

/* Derives findings about zones, weights, usable space and the standby site from the answer to
 * GET /api/v1/cluster. None is worse than a warning, because the cluster works with any layout. */
void cluster_layout_find(const json_t *cluster, struct findings *out);

#endif
