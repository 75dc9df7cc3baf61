#ifndef NODE_CONTENT_UPKEEP_CUTTER_H
#define NODE_CONTENT_UPKEEP_CUTTER_H

/* Cutting of old history, the leader's part (promotion/retention/cut.h). One per node, on the loop
 * of worker 0. It goes by the retainer's time and waits with it after a restore, so open it after
 * the retainer, and close it before. */

struct cutter;
struct worker;

struct cutter *cutter_open(struct worker *worker);
void cutter_close(struct cutter *cutter, void (*closed_cb)(void *data), void *data);

#endif
