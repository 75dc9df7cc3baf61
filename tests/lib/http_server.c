#include "tests/lib/http_server.h"

#include <errno.h>
#include <string.h>

void http_server_closed_cb(void *data)
{
    struct http_server *server = data;

    mailbox_close(&server->worker.mailbox, NULL);
}

static void http_server_stop_cb(struct task *task)
{
    struct http_server *server =
        (struct http_server *)(void *)((char *)task - offsetof(struct http_server, stop));

    http_listener_close(server->listener, 0, http_server_closed_cb, server);
}

static void http_server_thread(void *data)
{
    struct http_server *server = data;

    (void)uv_run(&server->worker.loop, UV_RUN_DEFAULT);
}

void http_server_start(struct http_server *server, const struct route *routes,
                       const struct http_listener_options *limits, bool open_access)
{
    struct http_listener_options options = limits == NULL ? (struct http_listener_options){}
                                                          : *limits;
    struct reason why;
    char address[64];

    (void)signal(SIGPIPE, SIG_IGN); /* Like the program. */
    worker_init(&server->worker, 0);
    server->worker.access = access_cache_open(open_access);
    options.worker = &server->worker;
    options.address = "127.0.0.1:0";
    server->tables[0] = routes;
    options.routes = server->tables;
    assert_int_equal(http_listener_open(&options, &server->listener, &why), OK);
    http_listener_address(server->listener, address);
    server->port = (uint16_t)atoi(strrchr(address, ':') + 1);
    server->stop.run = http_server_stop_cb;
    assert_int_equal(uv_thread_create(&server->thread, http_server_thread, server), 0);
}

void http_server_stop(struct http_server *server)
{
    mailbox_post(&server->worker.mailbox, &server->stop);
    http_server_join(server);
}

void http_server_join(struct http_server *server)
{
    assert_int_equal(uv_thread_join(&server->thread), 0);
    assert_int_equal(uv_loop_close(&server->worker.loop), 0);
    access_cache_close(server->worker.access);
}

int http_client_open(const struct http_server *server)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(server->port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval limit = {.tv_sec = 120}; /* Only ends tests that hang. */
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_true(fd >= 0);
    if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        fail_msg("cannot connect to port %u: %s", (unsigned)server->port, strerror(errno));
    }
    /* A call on a socket with a timeout fails with EINTR if the process is stopped and continues.
     * connect() cannot simply be repeated, so it comes first. */
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit), 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit), 0);
    return fd;
}

void http_client_send(int fd, struct bytes bytes)
{
    while (bytes.size > 0) {
        ssize_t n = send(fd, bytes.data, bytes.size, MSG_NOSIGNAL);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return;
        }
        bytes.data += n;
        bytes.size -= (size_t)n;
    }
}

void http_client_skip(int fd, size_t size)
{
    uint8_t piece[4096];

    while (size > 0) {
        ssize_t n = recv(fd, piece, size < sizeof piece ? size : sizeof piece, 0);

        assert_true(n > 0 || (n < 0 && errno == EINTR));
        size -= n > 0 ? (size_t)n : 0;
    }
}

bool http_client_read(int fd, struct buffer *out, const char *until)
{
    uint8_t piece[65536];

    for (;;) {
        ssize_t n;

        if (until != NULL && bytes_ends_with(buffer_view(out), bytes_of_string(until))) {
            return true;
        }
        n = recv(fd, piece, sizeof piece, 0);
        if (n == 0) {
            return true;
        }
        if (n < 0 && errno == EINTR) { /* The test was stopped and continues. */
            continue;
        }
        if (n < 0) {
            return false;
        }
        buffer_append(out, bytes_of(piece, (size_t)n));
    }
}

void http_client_talk(const struct http_server *server, struct bytes request, struct buffer *out)
{
    int fd = http_client_open(server);

    buffer_clear(out);
    http_client_send(fd, request);
    assert_true(http_client_read(fd, out, NULL));
    close(fd);
}
