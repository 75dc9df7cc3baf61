#ifndef NODE_HTTP_CONNECTION_H
#define NODE_HTTP_CONNECTION_H

#include "base/bytes.h"
#include "base/error.h"

/* One client connection of a listener: reads requests one after the other, and sends their
 * answers. */

struct connection;
struct http_listener;

/* Accepts a connection at the listener's port, or with is_admin, at its Unix socket. */
void connection_open(struct http_listener *listener, bool is_admin);
/* Make all progress that is possible now. Handlers call connection_kick() instead. */
void connection_advance(struct connection *connection);
void connection_write(struct connection *connection, struct bytes bytes);
/* Like stream_send_file(). */
enum error connection_send_file(struct connection *connection, int fd, uint64_t offset, size_t size,
                                size_t *taken, struct reason *why);
void connection_close(struct connection *connection);
/* Check the deadlines. */
void connection_sweep(struct connection *connection, uint64_t now_ms);

#endif
