#ifndef NODE_CLUSTER_FENCE_SENDER_H
#define NODE_CLUSTER_FENCE_SENDER_H

/* Keeps sending the notice of a take-over to the old members (store/catalog/recovery/fence.h), and
 * records what each of them reports (store/catalog/recovery/old_nodes.h). It runs on the first
 * worker of every member, because the link may return for only some of them. It also records the
 * report that this node has brought from the old cluster. */

struct catalog_txn;
struct fence_record;
struct fence_sender;
struct worker;

struct fence_sender *fence_sender_open(struct worker *first);
/* Frees the sender before it calls closed_cb. */
void fence_sender_close(struct fence_sender *sender, void (*closed_cb)(void *data), void *data);

/* Like catalog_fence(), but leaves out the targets that are fenced and only owe their report, and
 * those that now run as members of this cluster. Any worker may call it. */
bool fence_read_unfenced(struct worker *worker, struct catalog_txn *txn, struct fence_record *out);

#endif
