#ifndef NODE_API_CLUSTER_VERDICT_ZONES_H
#define NODE_API_CLUSTER_VERDICT_ZONES_H

#include "node/api/cluster/verdict.h"

/* The part of the verdict that says whether any one zone may be lost. It adds no problem and does
 * not change the answer for a node, because a layout that cannot lose a zone may be a choice. */

struct node_facts;

/* Judges the n members in nodes. health is VERDICT_YES if the cluster has no problem other than a
 * lack of space; otherwise problem is the text of the one that decides. Pure. */
void verdict_judge_zones(const struct cluster_view *view, const struct node_facts *nodes, size_t n,
                         enum verdict_answer health, const char *problem, struct zone_verdict *out);

#endif
