#ifndef NODE_API_LISTS_STAGE_STATE_VERIFY_H
#define NODE_API_LISTS_STAGE_STATE_VERIFY_H

/* Keeps the evidence of the images in stages verified (promotion/evaluation/evidence_due.h), so
 * that their reports can be shown and searched, and their gates decided. A stored verification
 * expires, and is void when the pipeline's keys change. The job runs on every node, but acts only
 * on the leader. It shares no queue with the verification for promotions. */

struct stage_verifier;
struct worker;

/* On the first worker's loop. */
struct stage_verifier *stage_verifier_open(struct worker *first);
/* Lets a running verification end, frees the verifier, and calls closed_cb. */
void stage_verifier_close(struct stage_verifier *verifier, void (*closed_cb)(void *data),
                          void *data);

#endif
