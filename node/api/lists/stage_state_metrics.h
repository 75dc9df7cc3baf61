#ifndef NODE_API_LISTS_STAGE_STATE_METRICS_H
#define NODE_API_LISTS_STAGE_STATE_METRICS_H

#include "base/bytes.h"

/* The gauges for the state of each stage (node/api/lists/stage_state.h). The leader counts the
 * images in a background job, the survey, and a scrape only copies its last result. The survey runs
 * only while the node is being scraped and the cluster has a pipeline. */

struct stage_survey;
struct worker;

/* On the first worker's loop. */
struct stage_survey *stage_survey_open(struct worker *first);
void stage_survey_close(struct stage_survey *survey, void (*closed_cb)(void *data), void *data);
/* After all workers have stopped. NULL is allowed. */
void stage_survey_release(struct stage_survey *survey);

/* Appends the metrics. They have no samples if the last result is too old, or if this node is not
 * a leader with a quorum. Any worker. */
void stage_metrics(struct worker *worker, struct buffer *out);

#endif
