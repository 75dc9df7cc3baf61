#ifndef NODE_CONTENT_UPKEEP_RETENTION_JOB_H
#define NODE_CONTENT_UPKEEP_RETENTION_JOB_H

#include <stdint.h>

/* Retention, the leader's part: finds tags that no rule keeps, or that have expired, and proposes
 * their removal a few at a time (promotion/retention/batch.h). One per node, on the loop of worker
 * 0; the search itself is in libuv's pool. */

struct retention_job;
struct worker;

struct retention_job *retention_job_open(struct worker *worker);
void retention_job_close(struct retention_job *retention, void (*closed_cb)(void *data),
                         void *data);

/* Any thread may call the functions below. */

/* Search all repositories now. Returns the number of the pass that will include everything applied
 * here so far. */
uint64_t retention_job_start(struct retention_job *retention);
struct retention_job_status {
    uint64_t done;    /* The last complete pass of this node as the leader. */
    uint64_t removed; /* Tags, by this node as the leader, since its start. */
};
void retention_job_status(struct retention_job *retention, struct retention_job_status *out);

#endif
