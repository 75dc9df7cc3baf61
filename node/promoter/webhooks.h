#ifndef NODE_PROMOTER_WEBHOOKS_H
#define NODE_PROMOTER_WEBHOOKS_H

/* Sends the requests of gates of type "webhook" (promotion/evaluation/webhook.h) to the deciding
 * services, and puts their answers into the log; on the leader only. A request is repeated until it
 * is answered, even by the next leader, with the same webhook-id. */

struct webhooks;
struct worker;

struct webhooks *webhooks_open(struct worker *worker);
/* Send each request that this promotion waits for, unless it is already under way. */
void webhooks_consider(struct webhooks *webhooks, const char *promotion);
/* Give up the requests under way; closed_cb runs later, from the loop. */
void webhooks_close(struct webhooks *webhooks, void (*closed_cb)(void *data), void *data);

#endif
