#ifndef NODE_EVENTS_SENDER_H
#define NODE_EVENTS_SENDER_H

#include "base/bytes.h"
#include "node/events/post.h"

#include <stdint.h>

/* Delivers the event log to the webhooks, in order and at least once for each event. The sender
 * runs on the first worker's loop of every node, but acts only while the node is the leader.
 * Each webhook has at most one request in progress, and never waits for another webhook. */

struct event_sender;
struct worker;

/* Call it on the loop's thread, or before the loop runs. */
struct event_sender *event_sender_open(struct worker *worker);
/* Cancels the requests in progress, frees the sender, and calls closed_cb from the loop. */
void event_sender_close(struct event_sender *sender, void (*closed_cb)(void *data), void *data);

/* Gets the number of this node's delivery attempts for a webhook since the node started, by result.
 * A rejected request is counted as failed unless its event was skipped. Any thread may call it. */
void event_sender_counts(struct event_sender *sender, struct bytes webhook,
                         uint64_t out[POST_RESULT_N]);

#endif
