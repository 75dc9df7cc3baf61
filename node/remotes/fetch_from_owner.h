#ifndef NODE_REMOTES_FETCH_FROM_OWNER_H
#define NODE_REMOTES_FETCH_FROM_OWNER_H

/* Sends a lookup to the repository's fetch owner (node/download/fetch_owner.h), which may be this
 * node, and to the other members if that one has trouble. On the home worker. */

struct lookup;

/* The answer is passed to lookup_answer(). */
void fetch_from_owner(struct lookup *lookup);
/* The node is stopping: the lookup will be answered soon. */
void fetch_from_owner_cancel(struct lookup *lookup);

#endif
