#include "node/http/listener.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/shares.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"
#include "node/core/admin_socket.h"
#include "node/core/worker.h"
#include "node/http/connection.h"
#include "node/http/exchange.h"
#include "node/http/fair.h"
#include "node/http/private.h"
#include "node/http/response.h"
#include "node/http/router.h"
#include "node/http/transfers.h"
#include "node/http/turns.h"
#include "node/http/waits.h"

#include <sched.h>
#include <stdlib.h>

/* One port of one worker. A closing listener refuses new connections, but still accepts those that
 * clients have begun to open: a client tries another node after a refusal, but not after a reset.
 * It closes idle connections, unless a stop waits for them, unused ones if no request arrives soon,
 * and the others when their exchange is done or at the deadline. Transfers have their own deadline
 * (node/http/transfers.h). */

#define CONNECTIONS_MAX SHARES_CAPACITY(10000)
constexpr int HEADER_MS = 15000;
constexpr int IDLE_MS = 75000;
constexpr int BODY_MS = 60000;
constexpr int WRITE_MS = 60000;
constexpr int CONNECT_MS = 300; /* The round trip to a client on another continent. */
constexpr int SWEEP_MS_MIN = 20;
constexpr int SWEEP_MS_MAX = 1000;
constexpr int TELL_MS = 10000;
constexpr int BACKLOG = 8192;
constexpr int LOOK_MAX = 256; /* Connections to examine for one newcomer. */
constexpr size_t BUFFERS_MAX = 128 * 1024 * 1024;

static void defaults(struct http_listener_options *options)
{
    options->connections_max = options->connections_max == 0 ? CONNECTIONS_MAX
                                                             : options->connections_max;
    options->bodies_max = options->bodies_max == 0 ? BUFFERS_MAX : options->bodies_max;
    options->answers_max = options->answers_max == 0 ? BUFFERS_MAX : options->answers_max;
    options->header_ms = options->header_ms == 0 ? HEADER_MS : options->header_ms;
    options->idle_ms = options->idle_ms == 0 ? IDLE_MS : options->idle_ms;
    options->body_ms = options->body_ms == 0 ? BODY_MS : options->body_ms;
    options->stall_ms = options->stall_ms == 0 ? options->body_ms : options->stall_ms;
    options->write_ms = options->write_ms == 0 ? WRITE_MS : options->write_ms;
    /* Other nodes retry after a reset, and a handshake on this machine takes no time. */
    if (options->connect_ms == 0 && !options->is_internal &&
        !address_is_loopback(options->address)) {
        options->connect_ms = CONNECT_MS;
    }
}

static uint64_t sweep_ms(const struct http_listener_options *options)
{
    uint64_t least = options->header_ms;

    least = options->idle_ms < least ? options->idle_ms : least;
    least = options->body_ms < least ? options->body_ms : least;
    least = options->stall_ms < least ? options->stall_ms : least;
    least = (options->write_ms < least ? options->write_ms : least) / 4;
    return least < SWEEP_MS_MIN ? SWEEP_MS_MIN : least > SWEEP_MS_MAX ? SWEEP_MS_MAX : least;
}

static void connection_cb(uv_stream_t *server, int status)
{
    struct http_listener *listener = server->data;

    if (status < 0) {
        LOG_WARN("http: accept: %s", uv_strerror(status));
        return;
    }
    connection_open(listener, server == (uv_stream_t *)&listener->admin);
}

static void idle_cb(uv_idle_t *idle);

void listener_wake(struct http_listener *listener)
{
    CHECK(uv_idle_start(&listener->idle, idle_cb) == 0);
}

/* Only one waiting file continues in each turn of the loop (node/http/fair.h). The
 * control thread or a client that this worker has woken may need the same core, which a thread that
 * always has more to send would keep for a millisecond: yield it first. */
static void give_turn(struct http_listener *listener)
{
    struct worker *worker = listener->options.worker;
    struct exchange *exchange = fair_next(worker);

    if (exchange == NULL) {
        return;
    }
    listener_wake(listener);
    if (worker->has_woken) {
        worker->has_woken = false;
        (void)sched_yield();
    }
    if (!exchange_is_gone(exchange)) {
        struct connection *connection = exchange->connection;

        connection->has_turn = true;
        connection_advance(connection);
        connection->has_turn = false;
    }
}

static void idle_cb(uv_idle_t *idle)
{
    struct http_listener *listener = idle->data;
    struct list ready;

    CHECK(uv_idle_stop(idle) == 0);
    list_move(&listener->ready, &ready);
    while (!list_is_empty(&ready)) {
        struct connection *connection = container_of(ready.next, struct connection, ready);

        list_remove(&connection->ready);
        connection_advance(connection);
    }
    if (turns_give(&listener->turns)) {
        listener_wake(listener);
    }
    give_turn(listener);
}

bool connection_has_turn(struct connection *connection)
{
    struct exchange *exchange = connection->exchange;

    if (exchange->file == NULL || exchange->is_internal || connection->has_turn ||
        !fair_takes_turns(exchange->worker)) {
        connection->has_turn = false;
        return true;
    }
    fair_wait(exchange);
    listener_wake(connection->listener);
    return false;
}

void connection_kick(struct connection *connection)
{
    struct http_listener *listener = connection->listener;

    if (!connection->advancing && list_is_empty(&connection->ready)) {
        list_append(&listener->ready, &connection->ready);
        listener_wake(listener);
    }
}

void listener_tell(struct http_listener *listener, const char *came, const char *speaks,
                   const struct stream *stream)
{
    uint64_t now = uv_now(listener->loop);
    char address[64];

    if (listener->told_ms != 0 && now - listener->told_ms < TELL_MS) {
        return;
    }
    listener->told_ms = now;
    stream_peer_address(stream, address);
    LOG_WARN("http: %s came with %s to %s, which speaks %s: refused", address, came,
             listener->options.address, speaks);
}

static size_t waiting_for(const struct connection *connection)
{
    return connection->state == CONNECTION_CLOSED ? 0 : stream_queued(&connection->stream);
}

/* Counts all waiting answers anew, and returns the bytes that are for the account. */
static size_t recount_waiting(struct http_listener *listener, uint64_t account)
{
    size_t held = 0;

    listener->waiting = 0;
    LIST_FOR_EACH (item, &listener->connections) {
        const struct connection *connection = container_of(item, struct connection, link);
        size_t size = waiting_for(connection);

        listener->waiting += size;
        held += connection->account == account ? size : 0;
    }
    return held;
}

/* Closes slow connections until the account's share has room. False: it still has none. */
static bool close_the_slow(struct http_listener *listener, uint64_t account, size_t wanted)
{
    size_t held = recount_waiting(listener, account);

    LIST_FOR_EACH (item, &listener->connections) {
        struct connection *connection = container_of(item, struct connection, link);
        size_t size = waiting_for(connection);

        if (share_fits(listener->options.answers_max, listener->waiting, held, wanted)) {
            return true;
        }
        if (size > QUEUE_LOW && connection->slow_sweeps > 0) {
            held -= connection->account == account ? size : 0;
            listener->waiting -= size;
            connection_close(connection);
        }
    }
    return share_fits(listener->options.answers_max, listener->waiting, held, wanted);
}

bool listener_has_room(struct http_listener *listener, uint64_t account, size_t size)
{
    /* If the answer would fit even if all waiting bytes were the account's, nothing is counted. */
    return share_fits(listener->options.answers_max, listener->waiting, listener->waiting, size) ||
           close_the_slow(listener, account, size);
}

/* Close the connection; if its client is waiting for an answer, with a refusal. */
static void shed(struct connection *c)
{
    bool is_owed = c->state == CONNECTION_HEAD
                       ? c->has_begun
                       : c->state == CONNECTION_EXCHANGE && !c->exchange->is_started;

    if (is_owed) {
        response_refuse(c, 429, "TOOMANYREQUESTS",
                        "this node has too many connections, and this one is slow; try again");
    }
    connection_close(c);
}

/* True if the connection has no request yet, has sent its complete answer, or has barely
 * transferred any data for a while. Never for a node's connection. */
static bool is_dispensable(const struct connection *c)
{
    bool is_waiting = c->state != CONNECTION_EXCHANGE && stream_queued(&c->stream) == 0;

    return c->state != CONNECTION_CLOSED && stream_peer_node(&c->stream) == 0 &&
           (is_waiting || c->slow_sweeps >= SLOW_SWEEPS);
}

/* Close one dispensable connection, so that clients who hold unused connections cannot lock out
 * others. Examined ones move to the end of the list, so that a full port costs little per
 * newcomer. */
void listener_make_room(struct http_listener *listener)
{
    size_t i, n = listener->n_connections;

    if (!listener->is_full) {
        LOG_WARN("http: more than %zu connections: waiting connections are closed to make room for "
                 "new ones",
                 listener->options.connections_max);
    }
    listener->is_full = true;
    for (i = 0; i < n && i < LOOK_MAX; i++) {
        struct connection *c = container_of(listener->connections.next, struct connection, link);

        if (is_dispensable(c)) {
            shed(c);
            return;
        }
        list_remove(&c->link);
        list_append(&listener->connections, &c->link);
    }
}

bool listener_allow_long_head(struct connection *connection)
{
    char address[64];
    struct log_origin peer = {};

    if (connection->has_long_head) {
        return true;
    }
    /* Nobody has logged in yet, so the address stands for the account. */
    stream_peer_address(&connection->stream, address);
    (void)log_origin_read_address(bytes_of_string(address), &peer);
    connection->long_head_owner = hash_bytes(0, bytes_of_string(peer.address));
    connection->has_long_head = shares_take(&connection->listener->long_heads, LONG_HEADS_MAX,
                                            connection->long_head_owner, 1);
    return connection->has_long_head;
}

void listener_end_long_head(struct connection *connection)
{
    if (connection->has_long_head) {
        shares_give_back(&connection->listener->long_heads, connection->long_head_owner, 1);
    }
    connection->has_long_head = false;
}

static void handle_closed_cb(uv_handle_t *handle)
{
    struct http_listener *listener = handle->data;

    PRE(listener->open_handles > 0);
    if (--listener->open_handles == 0) {
        listener->closed_cb(listener->closed_data);
        router_destroy(listener->router);
        free(listener);
    }
}

/* Close the last handles once the port is closed and the last connection is gone. */
static void close_when_empty(struct http_listener *listener)
{
    if (uv_is_closing((uv_handle_t *)&listener->tcp) && listener->n_connections == 0 &&
        !uv_is_closing((uv_handle_t *)&listener->sweep)) {
        uv_close((uv_handle_t *)&listener->sweep, handle_closed_cb);
        uv_close((uv_handle_t *)&listener->idle, handle_closed_cb);
        waits_close(&listener->waits, handle_closed_cb);
    }
}

void listener_forget(struct connection *connection)
{
    struct http_listener *listener = connection->listener;

    list_remove(&connection->link);
    list_remove(&connection->ready);
    listener->n_connections--;
    if (listener->n_open <= listener->options.connections_max / 2) {
        listener->is_full = false;
    }
    close_when_empty(listener);
}

/* Count consecutive sweeps in which the connection waited for a client that transferred almost
 * nothing. */
static void count_slowness(struct connection *c)
{
    size_t queued = stream_queued(&c->stream);
    uint64_t moved = c->written - stream_unsent(&c->stream) + c->received;
    bool waits = queued > 0 || (c->exchange != NULL && exchange_wants_body(c->exchange));

    if (waits && moved - c->moved < SLOW_BYTES) {
        c->slow_sweeps += c->slow_sweeps < SLOW_SWEEPS;
    } else {
        c->slow_sweeps = 0;
    }
    c->moved = moved;
}

static void sweep_cb(uv_timer_t *timer)
{
    struct http_listener *listener = timer->data;
    uint64_t now = uv_now(listener->loop), clock_ms = clock_monotonic_ms();
    bool is_due = listener->is_closing && now >= listener->drain_deadline_ms;

    LIST_FOR_EACH (item, &listener->connections) {
        struct connection *connection = container_of(item, struct connection, link);

        count_slowness(connection);
        transfers_note_progress(connection, clock_ms);
        if (!transfers_give_up_on(connection, clock_ms, is_due)) {
            connection_sweep(connection, now);
        } else if (connection->state != CONNECTION_CLOSED) {
            connection_close(connection);
        }
    }
}

enum error http_listener_open(const struct http_listener_options *options,
                              struct http_listener **out, struct reason *why)
{
    struct http_listener *listener;
    uint64_t period;
    enum error error;

    *out = NULL;
    listener = memory_zero(sizeof *listener);
    listener->options = *options;
    listener->router = router_create(options->routes);
    listener->loop = &options->worker->loop;
    listener->next_request = random_u64();
    defaults(&listener->options);
    list_init(&listener->connections);
    list_init(&listener->ready);
    turns_init(&listener->turns);
    error = stream_listen(&listener->tcp, listener->loop, options->address, true, BACKLOG,
                          connection_cb, why);
    if (error != OK) {
        router_destroy(listener->router);
        free(listener);
        return error;
    }
    listener->open_handles = 6;
    CHECK(uv_pipe_init(listener->loop, &listener->admin, 0) == 0);
    listener->tcp.data = listener->admin.data = listener;
    CHECK(uv_timer_init(listener->loop, &listener->close_timer) == 0);
    CHECK(uv_timer_init(listener->loop, &listener->sweep) == 0);
    CHECK(uv_idle_init(listener->loop, &listener->idle) == 0);
    listener->close_timer.data = listener->sweep.data = listener->idle.data = listener;
    waits_init(&listener->waits, listener->loop);
    listener->waits.timer.data = listener;
    period = sweep_ms(&listener->options);
    CHECK(uv_timer_start(&listener->sweep, sweep_cb, period, period) == 0);
    *out = listener;
    return OK;
}

enum error http_listener_add_admin_socket(struct http_listener *listener, const char *data_dir,
                                          struct reason *why)
{
    return admin_socket_listen(&listener->admin, data_dir, connection_cb, why);
}

void http_listener_address(const struct http_listener *listener, char text[64])
{
    struct sockaddr_storage address;
    int size = sizeof address;

    CHECK(uv_tcp_getsockname(&listener->tcp, (struct sockaddr *)&address, &size) == 0);
    address_format(&address, text);
}

/* Repeats until the loop has accepted all queued connections. */
static void close_port_cb(uv_timer_t *timer)
{
    struct http_listener *listener = timer->data;

    if (uv_now(listener->loop) < listener->drain_deadline_ms &&
        stream_listener_has_queued(&listener->tcp)) {
        return;
    }
    uv_close((uv_handle_t *)timer, handle_closed_cb);
    uv_close((uv_handle_t *)&listener->tcp, handle_closed_cb);
    close_when_empty(listener);
}

void http_listener_close(struct http_listener *listener, uint64_t drain_ms,
                         void (*closed_cb)(void *data), void *data)
{
    uint64_t connect_ms = listener->options.connect_ms;

    PRE(!listener->is_closing);
    listener->is_closing = true;
    listener->drain_deadline_ms = uv_now(listener->loop) + drain_ms;
    listener->closed_cb = closed_cb;
    listener->closed_data = data;
    uv_close((uv_handle_t *)&listener->admin, handle_closed_cb);
    stream_listener_refuse_new(&listener->tcp);
    CHECK(uv_timer_start(&listener->close_timer, close_port_cb,
                         connect_ms < drain_ms ? connect_ms : drain_ms, 1) == 0);
    LIST_FOR_EACH (item, &listener->connections) {
        connection_kick(container_of(item, struct connection, link));
    }
}

bool http_listener_is_closing(const struct http_listener *listener)
{
    return listener->is_closing;
}
