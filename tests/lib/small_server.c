#include "tests/lib/small_server.h"

constexpr size_t SMALL_LOG_MAX = 64 * 1024;
constexpr size_t SMALL_REQUEST_MAX = 16 * 1024;

struct small_client {
    uv_tcp_t tcp;
    struct small_server *server;
    struct buffer request;
    char piece[4096];
};

struct small_write {
    uv_write_t write;
    struct buffer bytes;
    bool closes;
};

static void small_client_closed_cb(uv_handle_t *handle)
{
    struct small_client *client = handle->data;

    client->server->n_open--;
    buffer_release(&client->request);
    free(client);
}

static void small_client_close(struct small_client *client)
{
    if (!uv_is_closing((uv_handle_t *)&client->tcp)) {
        uv_close((uv_handle_t *)&client->tcp, small_client_closed_cb);
    }
}

static void small_written_cb(uv_write_t *request, int status)
{
    struct small_write *write = request->data;
    struct small_client *client = request->handle->data;

    (void)status;
    if (write->closes) {
        small_client_close(client);
    }
    buffer_release(&write->bytes);
    free(write);
}

/* The value of a header of the request; "" if it is missing. */
static struct bytes small_header(const char *request, const char *name)
{
    char start[64];
    const char *at;

    snprintf(start, sizeof start, "\r\n%s: ", name);
    at = strstr(request, start);
    return at == NULL ? BYTES_NONE
                      : bytes_of(at + strlen(start), strcspn(at + strlen(start), "\r"));
}

static void small_note(struct small_server *server, const char *request)
{
    struct bytes login = small_header(request, "Authorization");
    struct bytes range = small_header(request, "Range");
    const char *target = strchr(request, ' ');

    assert_non_null(target);
    buffer_print(&server->log, "%.*s", (int)(target + 1 + strcspn(target + 1, " ") - request),
                 request);
    if (login.size > 0) {
        buffer_print(&server->log, " as " BYTES_FMT, BYTES_ARG(login));
    }
    if (range.size > 0) {
        buffer_print(&server->log, " from " BYTES_FMT, BYTES_ARG(range));
    }
    buffer_append_string(&server->log, "\n");
}

static void small_answer(struct small_client *client, const char *request)
{
    static const struct small_reply none = {.status = "404 Not Found"};
    const struct small_reply *reply = client->server->replies;
    struct small_write *write;
    size_t size;
    uv_buf_t bytes;

    while (reply->request != NULL &&
           (strncmp(request, reply->request, strlen(reply->request)) != 0 ||
            (reply->has != NULL && strstr(request, reply->has) == NULL))) {
        reply++;
    }
    reply = reply->request != NULL ? reply : &none;
    if (reply->status == NULL) {
        return;
    }
    if (reply->status[0] == '\0') {
        small_client_close(client);
        return;
    }
    size = reply->body != NULL ? strlen(reply->body) : 0;
    write = memory_zero(sizeof *write);
    write->write.data = write;
    write->closes = reply->cut > 0;
    buffer_init(&write->bytes, size + SMALL_REQUEST_MAX);
    buffer_print(&write->bytes, "HTTP/1.1 %s\r\nContent-Length: %zu\r\n\r\n", reply->status, size);
    if (size > 0 && strncmp(request, "HEAD ", 5) != 0) {
        buffer_append(&write->bytes, bytes_of(reply->body, reply->cut > 0 ? reply->cut : size));
    }
    bytes = uv_buf_init((char *)write->bytes.data, (unsigned)write->bytes.size);
    assert_int_equal(
        uv_write(&write->write, (uv_stream_t *)&client->tcp, &bytes, 1, small_written_cb), 0);
}

static void small_alloc_cb(uv_handle_t *handle, size_t size, uv_buf_t *out)
{
    struct small_client *client = handle->data;

    (void)size;
    *out = uv_buf_init(client->piece, sizeof client->piece);
}

static void small_read_cb(uv_stream_t *stream, ssize_t n, const uv_buf_t *piece)
{
    struct small_client *client = stream->data;
    const char *end;

    if (n < 0) {
        small_client_close(client);
        return;
    }
    buffer_append(&client->request, bytes_of(piece->base, (size_t)n));
    assert_int_equal(buffer_status(&client->request), OK);
    end = strstr(buffer_string(&client->request), "\r\n\r\n");
    if (end != NULL) {
        char *request = memory_string(buffer_string(&client->request));

        buffer_clear(&client->request);
        small_note(client->server, request);
        small_answer(client, request);
        free(request);
    }
}

static void small_connection_cb(uv_stream_t *listener, int status)
{
    struct small_server *server = listener->data;
    struct small_client *client = memory_zero(sizeof *client);

    assert_int_equal(status, 0);
    client->server = server;
    client->tcp.data = client;
    buffer_init(&client->request, SMALL_REQUEST_MAX);
    assert_int_equal(uv_tcp_init(server->loop, &client->tcp), 0);
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&client->tcp), 0);
    server->n_open++;
    server->n_connections++;
    assert_int_equal(uv_read_start((uv_stream_t *)&client->tcp, small_alloc_cb, small_read_cb), 0);
}

void small_server_open(struct small_server *server, uv_loop_t *loop,
                       const struct small_reply *replies)
{
    struct sockaddr_in address;
    int size = sizeof address;

    *server = (struct small_server){.loop = loop, .replies = replies};
    server->listener.data = server;
    buffer_init(&server->log, SMALL_LOG_MAX);
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_tcp_init(loop, &server->listener), 0);
    assert_int_equal(uv_tcp_bind(&server->listener, (const struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&server->listener, 64, small_connection_cb), 0);
    assert_int_equal(uv_tcp_getsockname(&server->listener, (struct sockaddr *)&address, &size), 0);
    server->port = ntohs(address.sin_port);
}

void small_server_close(struct small_server *server)
{
    uv_close((uv_handle_t *)&server->listener, NULL);
    buffer_release(&server->log);
}
