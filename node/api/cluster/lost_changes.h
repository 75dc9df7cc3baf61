#ifndef NODE_API_CLUSTER_LOST_CHANGES_H
#define NODE_API_CLUSTER_LOST_CHANGES_H

#include "node/core/route.h"

#include <jansson.h>

/* The changes of an old cluster that this one lacks (store/catalog/recovery/old_nodes.h).
 *
 * GET    /api/v1/lost-changes      {"reports": [...]}, with one report for nodes that know the same
 * DELETE /api/v1/unfenced/{node}   gives up a node's changes, or the attempts to fence it */

struct catalog_txn;
struct worker;

extern const struct route routes_lost_changes[];

/* Is there a report, or a missing one, that needs an administrator? */
bool lost_changes_exist(struct catalog_txn *txn);
/* Adds a warning for each such report to the JSON of /api/v1/cluster. Anybody may read that, so the
 * warnings have only the names of nodes and the number of changes. */
void lost_changes_add_warnings(struct worker *worker, json_t *cluster);

#endif
