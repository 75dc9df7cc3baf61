#ifndef NODE_API_CLUSTER_SITES_H
#define NODE_API_CLUSTER_SITES_H

#include "node/core/route.h"

/* /api/v1/sites (store/catalog/sites.h). Reads show this node's view, and work without a quorum.
 *
 *   GET    /api/v1/sites                      {"sites": [...], "has_quorum"}, the active one first
 *   GET    /api/v1/sites/{site}
 *   PUT    /api/v1/sites/{site}               {"copies", "stale_for"}; a new name is the standby
 *   DELETE /api/v1/sites/{site}               409 while it has nodes
 *   POST   /api/v1/sites/{site}/switch-over   {"max_lag"}; 202, and the votes then move; 409 if the
 *                                             site is not ready */
extern const struct route routes_sites[];

/* A file never changes the roles of sites. */
extern const struct setting_handler site_handler;

#endif
