#ifndef NODE_PROMOTER_ATTACHMENTS_H
#define NODE_PROMOTER_ATTACHMENTS_H

/* Merges attachments, such as signatures, that two stages have under the same tag
 * (promotion/evaluation/merge.h): loads both manifests, unites them in a new one, makes that
 * durable and proposes it. One merge at a time, on the leader only. */

struct attachments;
struct worker;

struct attachments *attachments_open(struct worker *worker);
/* Finding such a tag evaluates the promotion, so it is a step of its own, for any thread. Call
 * these three in their order, the second for any number of promotions, and the others on the loop.
 * They merge the first such tag. They do nothing if another merge was under way at the beginning:
 * the promoter finds the tag again. */
void attachments_begin_search(struct attachments *attachments);
void attachments_search(struct attachments *attachments, const char *promotion);
void attachments_merge(struct attachments *attachments);
/* Let a merge under way finish, then call closed_cb; without one it runs inside this call. */
void attachments_close(struct attachments *attachments, void (*closed_cb)(void *data), void *data);

#endif
