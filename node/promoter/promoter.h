#ifndef NODE_PROMOTER_PROMOTER_H
#define NODE_PROMOTER_PROMOTER_H

/* Commits promotions that become ready without a request, for example when the soak time has
 * passed or a blob gets its second copy. The promoter runs on the first worker's loop of every
 * node, but acts only while the node is the leader. */

struct promoter;
struct worker;

/* Call it on the loop's thread, or before the loop runs. */
struct promoter *promoter_start(struct worker *worker);
/* Finish the operations under way, then call closed_cb (may be NULL) and free the promoter. */
void promoter_stop(struct promoter *promoter, void (*closed_cb)(void *data), void *data);

#endif
