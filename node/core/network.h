#ifndef NODE_CORE_NETWORK_H
#define NODE_CORE_NETWORK_H

#include "base/error.h"

#include <stdint.h>
#include <sys/socket.h>

/* IP networks in CIDR notation, and a check for public addresses. */

struct network {
    uint8_t bytes[16]; /* IPv4 as ::ffff:a.b.c.d. */
    unsigned prefix;   /* In bits of the 16 bytes. */
};

/* "10.1.0.0/16", "fd00::/8", or one address. ERROR_INVALID with a sentence. */
enum error network_parse(const char *text, struct network *out, struct reason *why);
bool network_has(const struct network *network, const struct sockaddr *address);
/* The same for an address as 16 bytes, IPv4 as ::ffff:a.b.c.d. */
bool network_has_bytes(const struct network *network, const uint8_t address[16]);
/* Is it a public internet address? False for loopback, private, link-local (where clouds have their
 * metadata), multicast and reserved addresses, in any notation, and for everything unknown. */
bool address_is_public(const struct sockaddr *address);
/* 169.254.0.0/16 and fe80::/10, in any notation. */
bool address_is_link_local(const struct sockaddr *address);
/* Are the addresses (and ports) equal? */
bool address_is_same(const struct sockaddr *a, const struct sockaddr *b);

#endif
