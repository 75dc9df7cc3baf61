#ifndef NODE_API_CLUSTER_JOB_VIEW_H
#define NODE_API_CLUSTER_JOB_VIEW_H

#include "node/core/route.h"

/* Shows the health of the background jobs (node/core/jobs.h). Tables end with a row of zeros.
 *
 *   GET /api/v1/cluster/jobs   {"nodes": [{"name", "jobs": [...]}]}, from all nodes that answer */

struct buffer;
struct consensus_status;
struct worker;

extern const struct route routes_jobs[];
extern const struct route routes_jobs_of_peers[];

/* Writes the metrics of this node's jobs, for /metrics. */
void job_metrics(struct worker *worker, struct buffer *out);
/* Returns true if a job of this node is failing or stuck. */
bool jobs_have_trouble(const struct consensus_status *log);

#endif
