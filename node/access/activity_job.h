#ifndef NODE_ACCESS_ACTIVITY_JOB_H
#define NODE_ACCESS_ACTIVITY_JOB_H

/* Puts the notes of node/access/activity.h in the log, in batches, and leaves out the uses that the
 * log knows well enough. Without a quorum, and below LEVEL_12, the notes wait. One per node, on its
 * first worker. */

struct activity_job;
struct worker;

struct activity_job *activity_job_open(struct worker *first);
/* Reports what is still noted, as far as it fits one batch. The job is freed before closed_cb. */
void activity_job_close(struct activity_job *job, void (*closed_cb)(void *data), void *data);

#endif
