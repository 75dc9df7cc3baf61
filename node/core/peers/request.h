#ifndef NODE_CORE_PEERS_REQUEST_H
#define NODE_CORE_PEERS_REQUEST_H

#include "base/bytes.h"

#include <curl/curl.h>

/* One outgoing request to a member, from its set-up to its done event. */

struct peer_events;
struct peer_name;
struct peer_request;
struct peers;

/* Sets every field, including data. target: path and query, copied. Passes on the X-Request-Id of
 * the client's request that this thread is working on, if any. */
void peer_request_init(struct peer_request *request, uint64_t member, const char *method,
                       const char *target, const struct peer_events *events);
void peer_request_header(struct peer_request *request, const char *name, struct bytes value);

void peer_request_start(struct peers *peers, struct peer_request *request);

/* Stop and resume the delivery of pieces. */
void peer_pause(struct peer_request *request);
void peer_resume(struct peer_request *request);
/* done follows with ERROR_CANCELED, unless the request is already over. The connection is cut. */
void peer_cancel(struct peer_request *request);

/* Valid from the header event to the end of done. */
unsigned peer_status(const struct peer_request *request);
/* In done: did a node of another cluster answer at the member's address? */
bool peer_is_foreign(const struct peer_request *request);
/* -1: unknown. */
int64_t peer_content_length(const struct peer_request *request);
/* The first header with that name; "" if absent. */
const char *peer_answer_header(const struct peer_request *request, const char *name);

/* Schedule work for the request outside libcurl's callbacks. */
void peer_kick(struct peer_request *request);
/* The request has its connection, or needs none any more. Repeated calls do nothing. */
void peer_end_connecting(struct peer_request *request);
/* Collect the finished requests and report them. */
void peers_collect(struct peers *peers);
/* Take the request out of libcurl and report it. */
void peers_finish(struct peer_request *request, CURLcode code);

/* Make the request fail with ERROR_TIMEOUT, from the loop. */
void peer_request_give_up(struct peer_request *request);

/* peers_name() of the member of a request that was started. */
struct peer_name peer_name_of(const struct peer_request *request);

#endif
