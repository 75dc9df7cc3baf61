#ifndef NODE_HTTP_HANDLER_FORWARD_H
#define NODE_HTTP_HANDLER_FORWARD_H

#include "base/bytes.h"

#include <stdint.h>

/* Forwards a client's upload request to the node that owns the session, or will own it (a POST if
 * this disk is full or this node stops): same target and body, streamed with back-pressure, on
 * behalf of the same actor. The owner's answer, at most PROXY_ANSWER_MAX bytes, is read completely
 * and passed on unchanged. If the owner is restarting, the request waits for it
 * (node/http/handler/restart_wait.h). */

struct exchange;

constexpr unsigned PROXY_ANSWER_MAX = 1024 * 1024;

void proxy_to_owner(struct exchange *exchange, uint64_t owner);
/* The same for a request that is not an upload. Does not wait for a restarting
 * member: if it was the leader, another one takes over. */
void proxy_to_member(struct exchange *exchange, uint64_t member);
/* The same for a request without a body, with another target between members. header is sent unless
 * value is empty. */
void proxy_to_target(struct exchange *exchange, uint64_t member, const char *target,
                     const char *header, struct bytes value);

/* For an exchange that has no data unless it was forwarded: is the member's answer still to come?
 * And stop waiting for it, which answers with an error. */
bool proxy_is_running(const struct exchange *exchange);
void proxy_cancel(struct exchange *exchange);

#endif
