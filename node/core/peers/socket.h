#ifndef NODE_CORE_PEERS_SOCKET_H
#define NODE_CORE_PEERS_SOCKET_H

#include "base/error.h"

#include <stdatomic.h>
#include <stdint.h>

/* Connections without libcurl, by the same rules as node/core/peers/dial.h. They are for threads
 * that may block, but only until a deadline of the monotonic clock, or until the node stops. */

struct outbound_rules;

struct deadline {
    uint64_t until_ms;
    const atomic_bool *is_over; /* Set when the node stops; may be NULL. */
};

/* The time left; 0 if it is over. */
uint64_t deadline_left_ms(const struct deadline *deadline);
/* Wait until the socket can be read (POLLIN) or written (POLLOUT). Returns false if the time is
 * over. */
bool socket_wait(int fd, short events, const struct deadline *deadline);

/* Connect to a host by name or address. Unless rules is NULL, each of its addresses is checked by
 * them (node/core/peers/outbound.h), and with only_loopback it must be one of this machine. The
 * socket is non-blocking; the caller closes it. ERROR_DENIED, ERROR_TIMEOUT, ERROR_UNAVAILABLE. */
enum error socket_connect(const char *host, unsigned port, const struct outbound_rules *rules,
                          bool only_loopback, const struct deadline *deadline, int *fd,
                          struct reason *why);
/* Call this before a further request. A firewall may have forgotten the connection, which then
 * fails early enough for a new one. A slow server still acknowledges the request, and is awaited.
 */
void socket_reuse(int fd);
/* The server did not respond in time, so later connections prefer its other addresses. */
void socket_note_timeout(int fd);

#endif
