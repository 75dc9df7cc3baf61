#ifndef NODE_BUCKET_REMOVER_H
#define NODE_BUCKET_REMOVER_H

/* On the leader, or the member that stands in for it: deletes the objects whose names the log lists
 * as dead, and no others. A job of node/bucket/bucket.c. */

struct bucket;
struct remover;

struct remover *remover_open(struct bucket *bucket);
/* Look for work; once a second while there is a bucket. */
void remover_tick(struct remover *remover);
void remover_close(struct remover *remover, void (*closed_cb)(void *data), void *data);

#endif
