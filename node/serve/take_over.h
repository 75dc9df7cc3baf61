#ifndef NODE_SERVE_TAKE_OVER_H
#define NODE_SERVE_TAKE_OVER_H

#include "base/error.h"
#include "node/core/route.h"

/* A member's own part in a take-over (docs/decisions/0076-take-over.md). A running node only stores
 * what it is told, and restarts in place. Everything else happens at the start, so a crash at any
 * point has the same effect as that restart. */

struct node;

/* The requests of node/cluster/take_over.h and node/cluster/fence_notice.h. */
extern const struct route routes_take_over_of_peers[];

/* Call it before the node's files are opened. It carries out a plan that is decided, and sets
 * node->has_seceded for one that is not. A fenced member only returns after an error: it answers
 * 503 until the process ends. */
enum error take_over_at_start(struct node *node, struct reason *why);

#endif
