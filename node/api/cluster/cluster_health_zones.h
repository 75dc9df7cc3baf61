#ifndef NODE_API_CLUSTER_CLUSTER_HEALTH_ZONES_H
#define NODE_API_CLUSTER_CLUSTER_HEALTH_ZONES_H

#include "node/api/cluster/cluster_health.h"

/* The part of the health check that says whether any one zone may be lost. It adds no problem and
 * does not change the answer for a node, because a layout that cannot lose a zone may be a choice.
 */

struct node_facts;

/* Judges the n members in nodes. health is HEALTH_ANSWER_YES if the cluster has no problem other
 * than a lack of space; otherwise problem is the text of the one that decides. Pure. */
void cluster_health_judge_zones(const struct cluster_view *view, const struct node_facts *nodes,
                                size_t n, enum health_answer health, const char *problem,
                                struct zone_health *out);

#endif
