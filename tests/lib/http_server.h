#ifndef TESTS_LIB_HTTP_SERVER_H
#define TESTS_LIB_HTTP_SERVER_H

/* The HTTP server on 127.0.0.1 in its own thread, and a blocking client that sends raw bytes, for
 * tests of node/. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/access/access.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

struct http_server {
    struct worker worker;
    struct http_listener *listener;
    struct task stop;
    uv_thread_t thread;
    uint16_t port;
    const struct route *tables[2];
};

/* For http_listener_close(), with the server as data: lets the server's loop end. */
void http_server_closed_cb(void *data);

/* The test may set worker.catalog and other members of *server before. */
void http_server_start(struct http_server *server, const struct route *routes,
                       const struct http_listener_options *limits, bool open_access);

/* Close the listener and join the thread. */
void http_server_stop(struct http_server *server);
/* Only join the thread, for a test that has posted the stop task itself. */
void http_server_join(struct http_server *server);

/* A connected, blocking socket. The caller closes it. */
int http_client_open(const struct http_server *server);

/* Sends until the other side accepts no more. */
void http_client_send(int fd, struct bytes bytes);
/* Receive exactly size bytes, and drop them. Fails the test if they do not come. */
void http_client_skip(int fd, size_t size);

/* Reads to the end of the connection, or until out ends with `until` (NULL: to the end). False: it
 * took too long. */
bool http_client_read(int fd, struct buffer *out, const char *until);

/* Open one connection, send everything, and read to the end. */
void http_client_talk(const struct http_server *server, struct bytes request, struct buffer *out);

#endif
