#ifndef NODE_HTTP_PROXIED_H
#define NODE_HTTP_PROXIED_H

#include "base/bytes.h"

/* Differences between the client's request and the one forwarded by a proxy: the scheme, the host,
 * and a prefix of all paths. A client that forges these headers only misleads itself. */

struct exchange;

/* Did the client use TLS, to this node or to the first proxy (X-Forwarded-Proto, else
 * Forwarded)? */
bool proxied_is_tls(const struct exchange *exchange);
/* The host that the client used according to the first proxy (X-Forwarded-Host, else Forwarded).
 * Borrowed from the request, and not validated; empty: no proxy reports it. */
struct bytes proxied_host(const struct exchange *exchange);
/* Does the request show signs of a proxy? Some proxies leave none. */
bool proxied_is_likely(const struct exchange *exchange);
/* The prefix of all paths for clients ("/registry"), needed in every URL sent to them; "" for none,
 * and between nodes. */
const char *proxied_prefix(const struct exchange *exchange);

#endif
