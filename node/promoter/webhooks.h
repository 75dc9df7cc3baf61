#ifndef NODE_PROMOTER_WEBHOOKS_H
#define NODE_PROMOTER_WEBHOOKS_H

/* Sends the requests of gates of type "webhook" (promotion/evaluation/webhook.h) to the deciding
 * services, and puts their answers into the log; on the leader only. A request is repeated until it
 * is answered, even by the next leader, with the same webhook-id. */

struct webhooks;
struct worker;

struct webhooks *webhooks_open(struct worker *worker);
/* Finding the requests may walk over large images, so it is a step of its own, for any thread. Call
 * these three in their order, the second for any number of promotions, and the others on the loop.
 * They send each request that those promotions wait for, unless it was already under way. */
void webhooks_begin_search(struct webhooks *webhooks);
void webhooks_search(struct webhooks *webhooks, const char *promotion);
void webhooks_send(struct webhooks *webhooks);
/* Give up the requests under way; closed_cb runs later, from the loop. */
void webhooks_close(struct webhooks *webhooks, void (*closed_cb)(void *data), void *data);

#endif
