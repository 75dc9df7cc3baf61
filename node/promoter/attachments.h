#ifndef NODE_PROMOTER_ATTACHMENTS_H
#define NODE_PROMOTER_ATTACHMENTS_H

/* Merges attachments, such as signatures, that two stages have under the same tag
 * (promotion/evaluation/merge.h): loads both manifests, unites them in a new one, makes that
 * durable and proposes it. One merge at a time, on the leader only. */

struct attachments;
struct worker;

struct attachments *attachments_open(struct worker *worker);
/* Merge the first such tag of this promotion. Does nothing while another merge is under way: the
 * promoter finds the tag again. */
void attachments_consider(struct attachments *attachments, const char *promotion);
/* Let a merge under way finish, then call closed_cb; without one it runs inside this call. */
void attachments_close(struct attachments *attachments, void (*closed_cb)(void *data), void *data);

#endif
