#ifndef BASE_KEPT_CONNECTION_H
#define BASE_KEPT_CONNECTION_H

#include <stdint.h>

/* The rule for outgoing connections that serve more than one request. Names get new addresses, and
 * firewalls forget connections without telling either end. Therefore:
 *
 * 1. A connection sends TCP keepalives, so that a wait for a response on a dead one ends.
 * 2. It gets no new request once it is KEPT_CONNECTION_MS old.
 * 3. After a timeout, no connection to that server that existed before gets a new request.
 *
 * A server is a host, as the user wrote it, and a port. Any thread may call the functions. */

constexpr unsigned KEPT_CONNECTION_MS = 60000;

/* Turns on the keepalives of a TCP socket. It ignores other sockets. */
void kept_connection_watch(int fd);
/* Records a timeout, or another reason not to use the present connections to the server. */
void kept_connections_doubt(const char *host, unsigned port);
/* Only connections that are younger than this may get the next request. */
uint64_t kept_connection_age_max_ms(const char *host, unsigned port);

#endif
