#ifndef NODE_HTTP_LISTENER_H
#define NODE_HTTP_LISTENER_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* One port of one worker: accepts connections, limits their number and memory, and closes them. */

struct connection;
struct http_listener;
struct http_listener_options;
struct stream;

enum error http_listener_open(const struct http_listener_options *options,
                              struct http_listener **out, struct reason *why);
/* Also accept the local administrator, at the socket of node/core/admin_socket.h, until the
 * listener closes. After an error, the port still works. */
enum error http_listener_add_admin_socket(struct http_listener *listener, const char *data_dir,
                                          struct reason *why);
/* The listening address, with the port that the kernel chose for port 0. */
void http_listener_address(const struct http_listener *listener, char text[64]);
/* Refuse new clients, let running exchanges finish for at most drain_ms, then call closed_cb. After
 * transfers_await(), transfers have the time that it gave them. */
void http_listener_close(struct http_listener *listener, uint64_t drain_ms,
                         void (*closed_cb)(void *data), void *data);
/* Has http_listener_close() been called? */
bool http_listener_is_closing(const struct http_listener *listener);

/* Continue with waiting connections and requests in the next turn of the loop. */
void listener_wake(struct http_listener *listener);
/* Schedule connection_advance(), or let the running call continue. */
void connection_kick(struct connection *connection);
/* May the connection send more now? If it sends a file, only once per turn (node/http/fair.h):
 * otherwise the file waits, and connection_advance() is called when its turn comes. */
bool connection_has_turn(struct connection *connection);
/* Log that a client used a protocol that this port does not speak, at most every few seconds. */
void listener_tell(struct http_listener *listener, const char *came, const char *speaks,
                   const struct stream *stream);
/* May size more bytes wait in memory for a client of the account? Closes connections that barely
 * receive their answers to make room. */
bool listener_has_room(struct http_listener *listener, uint64_t account, size_t size);
/* The port is full: close a dispensable connection, if there is one. */
void listener_make_room(struct http_listener *listener);
/* Count the connection among those with a long head, unless it is already. False: no room. */
bool listener_allow_long_head(struct connection *connection);
/* Stop counting it, if it was counted. */
void listener_end_long_head(struct connection *connection);
/* Remove the connection from the listener. If the listener is closing, the last one ends it. */
void listener_forget(struct connection *connection);

#endif
