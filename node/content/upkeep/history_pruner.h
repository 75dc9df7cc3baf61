#ifndef NODE_CONTENT_UPKEEP_HISTORY_PRUNER_H
#define NODE_CONTENT_UPKEEP_HISTORY_PRUNER_H

/* Pruning of old history, the leader's part (promotion/retention/prune.h). One per node, on the
 * loop of worker 0. It goes by the retention job's time and waits with it after a restore, so open
 * it after the retention job, and close it before. */

struct history_pruner;
struct worker;

struct history_pruner *history_pruner_open(struct worker *worker);
void history_pruner_close(struct history_pruner *pruner, void (*closed_cb)(void *data), void *data);

#endif
