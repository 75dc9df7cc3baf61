#ifndef NODE_CORE_ADMIN_SOCKET_H
#define NODE_CORE_ADMIN_SOCKET_H

#include "base/error.h"

#include <uv.h>

/* The Unix socket in a node's data directory, through which the local administrator sends requests
 * without a login (docs/decisions/0007-open-on-loopback.md). Only root and the node's user can
 * connect to it, and only they can put a socket in its place. It speaks HTTP without TLS. */

#define ADMIN_SOCKET_FILE "admin.sock"
constexpr int ADMIN_SOCKET_PATH_MAX = 108;

/* Writes a path of the socket that fits into a socket address. For a data directory with a long
 * path, this leaves a descriptor open until the process ends. False, with errno: that directory
 * cannot be opened. */
bool admin_socket_path(const char *data_dir, char out[ADMIN_SOCKET_PATH_MAX]);

/* Creates the socket, in place of one that a crash has left, and listens on it. The caller must
 * hold the lock of the data directory. It has initialized the pipe, and closes it also after an
 * error, which removes the file. */
enum error admin_socket_listen(uv_pipe_t *pipe, const char *data_dir, uv_connection_cb cb,
                               struct reason *why);

/* True if this process may connect to the socket at this path, and a node listens there. */
bool admin_socket_answers(const char *path);

#endif
