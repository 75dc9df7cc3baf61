#ifndef NODE_CLUSTER_FENCE_SENDER_H
#define NODE_CLUSTER_FENCE_SENDER_H

#include <stdbool.h>

/* Keeps sending the notice of a take-over to the old members that are not known to have it
 * (store/catalog/recovery/fence.h), and records each that has. It runs on the first worker of every
 * member, because the link may return for only some of them. */

struct catalog_txn;
struct fence_record;
struct fence_sender;
struct worker;

struct fence_sender *fence_sender_open(struct worker *first);
/* Frees the sender before it calls closed_cb. */
void fence_sender_close(struct fence_sender *sender, void (*closed_cb)(void *data), void *data);

/* Like catalog_fence(), but leaves out the targets that now run as members of this cluster. The
 * catalog lists those until a sender's next round has recorded that. Any worker may call it. */
bool fence_read_unfenced(struct worker *worker, struct catalog_txn *txn, struct fence_record *out);

#endif
