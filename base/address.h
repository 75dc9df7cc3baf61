#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#include "base/error.h"

#include <uv.h>

struct sockaddr_storage;

/* The host that means all addresses of the machine. A listener there accepts both families, or only
 * IPv4 if the machine has no IPv6. One at 0.0.0.0 accepts only IPv4. */
#define ADDRESS_ALL "[::]"

/* Parse "host:port" with a literal IPv4 or [IPv6] host; "0.0.0.0:0" is fine. ERROR_INVALID. */
enum error address_parse(const char *text, struct sockaddr_storage *out, struct reason *why);
/* The reverse. An IPv4 client of a listener for both families appears as IPv4. */
void address_format(const struct sockaddr_storage *address, char text[64]);
/* Check "host:port" whose host may also be a name ("node-2.example:5100"). Resolves nothing (see
 * base/resolver.h). ERROR_INVALID. */
enum error address_check(const char *text, struct reason *why);
/* True if the host is a name; false for a literal and for text that address_check() refuses. */
bool address_is_name(const char *text);
/* True if only this machine can reach "host:port"; true if it means all addresses of the machine
 * (0.0.0.0, [::]). Both are false for text that address_parse() refuses. */
bool address_is_loopback(const char *text);
bool address_is_wildcard(const char *text);
/* Check that no process listens there yet. Call it before making shared listeners: another process
 * of the same user could share the port too, and take some of the connections. ERROR_BUSY. */
enum error stream_address_is_free(const char *address, struct reason *why);
/* Bind and listen (SO_REUSEADDR, and SO_REUSEPORT when shared: one listener per worker). */
enum error stream_listen(uv_tcp_t *listener, uv_loop_t *loop, const char *address, bool shared,
                         int backlog, uv_connection_cb on_connection, struct reason *why);
/* Refuse new connections, but keep those that are queued or in their TCP handshake, which closing
 * the listener would reset. Has no effect before Linux 5.7, or in a VRF. */
void stream_listener_refuse_new(uv_tcp_t *listener);
/* True if a connection waits to be accepted. */
bool stream_listener_has_queued(const uv_tcp_t *listener);

#endif
