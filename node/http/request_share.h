#ifndef NODE_HTTP_REQUEST_SHARE_H
#define NODE_HTTP_REQUEST_SHARE_H

#include <stddef.h>

/* Each account's share (base/shares.h) of the connections of a port. Only a connection with a
 * request in progress counts, since a full port closes idle ones. */

struct exchange;

/* Call after the login. Notes the caller's account in the request's origin (base/log.h), and counts
 * the request until its connection is free again. Returns true if it has answered with 429 instead.
 * Repeated calls and requests of other nodes are not counted. */
bool request_share_refuses(struct exchange *exchange);
/* Call when the exchange leaves its connection. */
void request_share_end(struct exchange *exchange);
/* The number of other requests that the caller's account has in progress on this port. */
size_t request_share_others(const struct exchange *exchange);

#endif
