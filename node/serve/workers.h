#ifndef NODE_SERVE_WORKERS_H
#define NODE_SERVE_WORKERS_H

#include "base/error.h"

/* The workers of the running node, and the tasks that run on worker 0. */

struct node;
struct worker;

/* Open the workers with their listeners and the tasks of worker 0. */
enum error node_workers_open(struct node *node, struct reason *why);
/* Start their threads. Clients that have connected before have waited for this. */
void node_workers_start(struct node *node);
/* Call on worker 0's thread: end repair, promoter and upload sessions. */
void node_tasks_close(struct node *node, void (*done_cb)(struct worker *worker));
void node_workers_close(struct node *node);

#endif
