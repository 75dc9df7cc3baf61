#ifndef NODE_CORE_HOST_H
#define NODE_CORE_HOST_H

#include "base/bytes.h"

#include <stdint.h>

/* Parses hosts in the headers Host and Origin. Pure: nothing is looked up. */

struct host {
    /* Borrowed, in any letter case, without a trailing dot; empty: an address. */
    struct bytes name;
    uint8_t address[16]; /* IPv4 as ::ffff:a.b.c.d; zeros for a name. */
    unsigned port;       /* 0: none given. */
};

/* Read "registry.example", "10.0.0.1:5000" or "[::1]:5000". False: malformed. */
bool host_read(struct bytes text, struct host *out);
bool host_is_address(const struct host *host);
/* "localhost" and all names below it. */
bool host_name_is_loopback(struct bytes name);
/* Such a name, 127.0.0.0/8 or ::1. */
bool host_is_loopback(const struct host *host);
bool host_is_same_name(const struct host *host, struct bytes name);
/* Does /etc/hosts, with this content, have an address for the name? */
bool host_is_listed(const struct host *host, struct bytes hosts);
/* Does a page of this origin ("https://registry.example", as written by browsers) belong to host
 * ("registry.example:443")? The scheme only determines the default port, since a proxy may handle
 * TLS for this node. False for "null" and for malformed origins. */
bool host_has_origin(struct bytes host, struct bytes origin);

#endif
