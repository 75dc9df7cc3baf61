#ifndef NODE_API_CLUSTER_HEALTH_REPORTER_H
#define NODE_API_CLUSTER_HEALTH_REPORTER_H

/* Makes this node's health report (node/api/cluster/cluster_health.h): which members it
 * reaches on new connections, and its own troubles (node/core/control/troubles.h).
 *
 * One per node: a job of the first worker. If that worker's loop is blocked, the report grows old,
 * and the node becomes sick and gives up leadership (raft/health.h). */

struct health_reporter;
struct worker;

/* The worker is borrowed. Its upkeep and its repair must be there when its loop starts. */
struct health_reporter *health_reporter_open(struct worker *first);
/* On the first worker. Cancels the probes, frees the reporter, and calls closed_cb from the loop.
 */
void health_reporter_close(struct health_reporter *reporter, void (*closed_cb)(void *data),
                           void *data);

#endif
