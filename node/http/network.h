#ifndef NODE_HTTP_NETWORK_H
#define NODE_HTTP_NETWORK_H

#include <stdint.h>

/* The network address of a client, for counting wrong passwords and for the audit trail. */

struct exchange;
struct network;

/* An IPv4 address (as ::ffff:a.b.c.d), or the first half of an IPv6 address, since a machine may
 * choose the rest. Behind a proxy on this machine or in trusted_proxies, the last address in
 * X-Forwarded-For; if that is in trusted_proxies, too, the one before it. Other proxies are not
 * trusted: anybody could pretend to be one. Zeros if the connection has no address. */
void network_of_client(const struct exchange *exchange, uint8_t network[16]);
/* Is that address, complete, in the network? */
bool network_has_client(const struct network *network, const struct exchange *exchange);

/* Record the client's address for the audit trail (base/log.h): the same one, but complete. For a
 * request from another member, the address that it sent. */
void network_note_client(struct exchange *exchange);

#endif
