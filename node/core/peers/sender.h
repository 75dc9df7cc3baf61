#ifndef NODE_CORE_PEERS_SENDER_H
#define NODE_CORE_PEERS_SENDER_H

/* Requests with a streamed or large body use connections of their own instead of libcurl's, which
 * sends each TLS record alone: here one write takes many of them. For node/core/peers/request.c,
 * which starts and ends each request. The connections are kept and carry one request at a time. */

struct peer_request;
struct peers;

/* Send the request. Its result is reported from the loop, through peers_finish(). */
void sender_start(struct peer_request *request);
/* More of the body is queued, or it has ended. */
void sender_push(struct peer_request *request);
/* The request is over: the connection is free for the next one, or closed. */
void sender_leave(struct peer_request *request);
/* A header of the response; "" if it has none. */
const char *sender_answer_header(const struct peer_request *request, const char *name);
/* True if the member was reached. */
bool sender_is_connected(const struct peer_request *request);
/* A request has got its slot: if idle connections leave too little room, close the oldest. */
void senders_make_room(struct peers *peers);
void senders_close(struct peers *peers);

#endif
