#ifndef NODE_CORE_CONTROL_CLOCK_JOB_H
#define NODE_CORE_CONTROL_CLOCK_JOB_H

/* Keeps the node's agreed time (node/core/log_time.h) and node/core/deletion_time.h up to date. On
 * the leader, it also writes an entry when the clocks were corrected, so that an idle cluster
 * notices that too (store/catalog/stamps.h). One per node, on the loop of worker 0. */

struct clock_job;
struct worker;

struct clock_job *clock_job_open(struct worker *worker);
void clock_job_close(struct clock_job *clock, void (*closed_cb)(void *data), void *data);

#endif
