#ifndef NODE_API_CLUSTER_CLUSTER_HEALTH_FACTS_H
#define NODE_API_CLUSTER_CLUSTER_HEALTH_FACTS_H

#include "node/api/cluster/cluster_view.h"

/* What the parts of the health check know about each member. */

/* A member of the catalog, joined with what the log knows of it. It borrows from the view. */
struct node_facts {
    const struct member_view *member;
    const struct member_status *told; /* Zeros if it is not in the log's configuration. */
    uint32_t bit;                     /* In the sets of the log's status; 0: likewise. */
    bool is_heard;                    /* By this node. */
    bool is_running;                  /* This node hears it, or hears one that does. */
    bool tells_links;                 /* told->hears is fresh. */
    bool has_report;                  /* told->reaches is fresh. */
    uint64_t troubles;                /* 0 without a fresh report. */
    bool has_vote;                    /* It votes now, whatever its label asks for. */
    bool is_joining;                  /* It has not caught up since it joined. */
    bool has_room;                    /* Its disk takes uploads. */
};

/* Writes the facts of the members of one site, and returns their number. No other part of the
 * health check decides which members count. */
size_t cluster_health_gather(const struct cluster_view *view, bool is_standby,
                             struct node_facts out[CONSENSUS_MEMBERS_MAX]);

#endif
