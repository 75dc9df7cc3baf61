#include "node/http/connection.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/stream/stream.h"
#include "base/stream/stream_file.h"
#include "base/stream/stream_write.h"
#include "node/http/background.h"
#include "node/http/certificate.h"
#include "node/http/dispatch.h"
#include "node/http/exchange.h"
#include "node/http/head.h"
#include "node/http/listener.h"
#include "node/http/message.h"
#include "node/http/private.h"
#include "node/http/proxied.h"
#include "node/http/record.h"
#include "node/http/response.h"
#include "node/http/transfers.h"
#include "node/http/waits.h"

#include <stdlib.h>

/* One client connection; node/http/private.h has its states and owners. All progress happens in
 * connection_step(), which is called until it has nothing left to do; handlers only set flags and
 * call connection_kick(). An exchange whose connection closes ends when its handler releases it. */

/* Calls of drained_cb before other connections get a turn. */
constexpr int DRAINED_MAX = 4;
constexpr unsigned INPUT_MAX = 4 * 1024 * 1024; /* Unused input, plus one more read. */

static uint64_t now_ms(const struct connection *c)
{
    return uv_now(c->listener->loop);
}

void connection_write(struct connection *connection, struct bytes bytes)
{
    connection->written += bytes.size;
    stream_write(&connection->stream, bytes);
}

enum error connection_send_file(struct connection *connection, int fd, uint64_t offset, size_t size,
                                size_t *taken, struct reason *why)
{
    enum error error = stream_send_file(&connection->stream, fd, offset, size, taken, why);

    connection->written += *taken;
    return error;
}

static void set_closed(struct connection *c)
{
    if (c->state != CONNECTION_CLOSED) {
        c->state = CONNECTION_CLOSED;
        c->listener->n_open--;
    }
}

void connection_close(struct connection *connection)
{
    set_closed(connection);
    connection->deadline_ms = 0;
    stream_close(&connection->stream);
}

static void close_when_flushed(struct connection *c)
{
    if (c->state == CONNECTION_LINGER && c->has_ended && stream_queued(&c->stream) == 0) {
        connection_close(c);
    }
}

/* Send the queued bytes, then our FIN; drop further input. */
static void linger(struct connection *c, unsigned limit_ms)
{
    PRE(c->exchange == NULL);
    c->state = CONNECTION_LINGER;
    c->deadline_ms = now_ms(c) + limit_ms;
    stream_shutdown(&c->stream);
    close_when_flushed(c);
}

static void drop_exchange(struct connection *c)
{
    struct exchange *exchange = c->exchange;

    c->exchange = NULL;
    if (exchange != NULL) {
        exchange_detach(exchange);
    }
}

/* --- reading a head --------------------------------------------------------------------------- */

static void refuse(struct connection *c, unsigned status, const char *text)
{
    response_refuse(c, status, "UNSUPPORTED", text);
    drop_exchange(c);
    linger(c, LINGER_MS);
}

static void begin_exchange(struct connection *c, size_t head_size)
{
    struct exchange *exchange = exchange_create(c);
    struct reason why;
    unsigned status;

    PRE(c->state == CONNECTION_HEAD && c->exchange == NULL);
    c->exchange = exchange;
    c->active_ms = c->is_used ? c->active_ms : 0;
    c->is_used = true;
    if (http_message_open(&exchange->message, bytes_slice(c->view, 0, head_size),
                          proxied_prefix(exchange), &status, &why) != OK) {
        refuse(c, status, why.text);
        return;
    }
    c->view = bytes_slice(c->view, head_size, c->view.size);
    c->state = CONNECTION_EXCHANGE;
    c->deadline_ms = 0;
    c->is_cut = false;
    exchange_dispatch(exchange);
}

static bool wait_for_head(struct connection *c, bool has_begun)
{
    const struct http_listener_options *options = &c->listener->options;

    if (c->has_ended) {
        if (has_begun) {
            refuse(c, 400, "the request ended inside its header");
        } else {
            linger(c, LINGER_MS);
        }
    } else if (c->deadline_ms == 0 && has_begun) {
        c->deadline_ms = now_ms(c) + options->header_ms;
    }
    return false;
}

/* On a closing port, requests that have arrived are still answered. A new client is about to send
 * one, and would not retry. Its time for that starts after the TLS handshake (ready_cb()). */
static bool is_over(struct connection *c)
{
    if (transfers_awaits_request(c)) {
        return false;
    }
    if (now_ms(c) >= c->listener->drain_deadline_ms || (c->is_used && c->view.size == 0)) {
        return true;
    }
    if (c->view.size == 0 && c->stream.state == STREAM_OPEN) {
        c->deadline_ms = now_ms(c) + FIRST_MS;
    }
    return false;
}

static bool step_head(struct connection *c)
{
    const char *name, *text;
    struct reason why;
    unsigned status;
    size_t size;

    if (c->listener->is_closing && is_over(c)) {
        linger(c, c->view.size == 0 && stream_queued(&c->stream) == 0 ? IDLE_LINGER_MS : LINGER_MS);
        return true;
    }
    if (stream_queued(&c->stream) > QUEUE_LOW) {
        return false;
    }
    while (bytes_starts_with(c->view, BYTES_LITERAL("\r\n"))) { /* RFC 9112, 2.2. */
        c->view = bytes_slice(c->view, 2, c->view.size);
    }
    if (c->view.size == 0) {
        return wait_for_head(c, c->has_begun);
    }
    if (!c->has_begun) { /* From idle to reading. */
        c->has_begun = true;
        c->deadline_ms = 0;
    }
    text = http_other_protocol(c->view, &name);
    if (text != NULL) {
        listener_tell(c->listener, name,
                      c->listener->options.tls != NULL ? "HTTP/1.1" : "HTTP/1.1 without TLS",
                      &c->stream);
        refuse(c, 400, text);
        return true;
    }
    if (http_message_find_head(c->view, &size, &status, &why) != OK) {
        refuse(c, status, why.text);
        return true;
    }
    if ((size > 0 ? size : c->view.size) > HEAD_LONG && !listener_allow_long_head(c)) {
        refuse(c, 429, "too many requests with very long tokens are in progress: try again");
        return true;
    }
    if (size == 0) {
        return wait_for_head(c, true);
    }
    begin_exchange(c, size);
    return true;
}

/* --- the exchange ----------------------------------------------------------------------------- */

static void next_request(struct connection *c)
{
    c->state = CONNECTION_HEAD;
    c->has_begun = false;
    c->deadline_ms = now_ms(c) + c->listener->options.idle_ms;
}

/* Ends a complete response. */
static bool finish(struct connection *c)
{
    struct exchange *exchange = c->exchange;

    response_log(exchange);
    exchange_record(exchange, true);
    transfers_note_answer(c);
    if (exchange->must_close || c->is_cut) {
        drop_exchange(c);
        linger(c, LINGER_MS);
    } else if (!exchange->message.is_complete) {
        c->state = CONNECTION_DRAIN;
        c->dropped = 0;
        c->deadline_ms = now_ms(c) + DRAIN_MS;
    } else {
        drop_exchange(c);
        next_request(c);
    }
    return true;
}

/* The body will stay incomplete: tell the sink, and the client unless the handler does. */
static void cut_body(struct connection *c, unsigned status, const char *text)
{
    struct exchange *exchange = c->exchange;
    bool tell = exchange->body_state == BODY_STREAM;

    c->is_cut = true;
    c->deadline_ms = now_ms(c) + LINGER_MS;
    c->view = BYTES_NONE;
    exchange->must_close = true;
    exchange->body_state = BODY_FINISHED;
    exchange_hold(exchange);
    if (tell) {
        exchange->sink.end(exchange, status == 408 ? ERROR_TIMEOUT : ERROR_PEER);
    }
    /* Only our own reference and the connection's are left. */
    if (!exchange->is_started && exchange->references <= 2) {
        exchange_fail_as(exchange, status, "SIZE_INVALID", NULL, "%s", text);
    }
    exchange_release(exchange);
}

static bool step_body(struct connection *c)
{
    struct exchange *exchange = c->exchange;
    struct bytes piece;
    struct reason why;
    size_t consumed;

    if (exchange->message.is_complete) {
        exchange_take_end(exchange);
        return true;
    }
    if (c->view.size == 0) {
        if (c->has_ended) {
            cut_body(c, 400, "the request's body ended early");
            return true;
        }
        if (c->deadline_ms == 0) {
            c->deadline_ms = now_ms(c) + (exchange->body_state == BODY_STREAM
                                              ? c->listener->options.stall_ms
                                              : c->listener->options.body_ms);
        }
        return false;
    }
    if (http_message_body(&exchange->message, c->view, &consumed, &piece, &why) != OK) {
        cut_body(c, 400, why.text);
        return true;
    }
    if (exchange->body_state == BODY_STREAM) { /* A collected body has one deadline in total. */
        c->deadline_ms = 0;
    }
    c->view = bytes_slice(c->view, consumed, c->view.size);
    if (piece.size > 0) {
        exchange_take_piece(exchange, piece);
    }
    return true;
}

static bool step_exchange(struct connection *c)
{
    struct exchange *exchange = c->exchange;

    PRE(exchange != NULL);
    if (exchange->wait.state != WAIT_NONE) {
        return wait_step(exchange);
    }
    /* A stream that broke in the last step has an empty queue: the loop will report its end. */
    if (exchange->drained_cb != NULL && stream_queued(&c->stream) == 0 &&
        !stream_is_closing(&c->stream) && c->n_drained < DRAINED_MAX && connection_has_turn(c)) {
        void (*drained_cb)(struct exchange *) = exchange->drained_cb;

        c->n_drained++;
        exchange->drained_cb = NULL;
        drained_cb(exchange);
        return true;
    }
    if (exchange->is_ended) {
        return finish(c);
    }
    if (exchange_wants_body(exchange)) {
        return step_body(c);
    }
    if (!c->is_cut) {
        c->deadline_ms = 0;
    }
    return false;
}

static bool step_drain(struct connection *c)
{
    struct bytes piece;
    size_t consumed;

    PRE(c->exchange != NULL);
    if (c->exchange->message.is_complete) {
        drop_exchange(c);
        next_request(c);
        return true;
    }
    if (c->view.size == 0 && !c->has_ended) {
        return false;
    }
    if (c->has_ended || c->dropped > DRAIN_MAX ||
        http_message_body(&c->exchange->message, c->view, &consumed, &piece, NULL) != OK) {
        drop_exchange(c);
        linger(c, LINGER_MS);
        return true;
    }
    c->dropped += consumed;
    c->view = bytes_slice(c->view, consumed, c->view.size);
    return true;
}

/* Make one step of progress; false: it must wait for an event. */
static bool connection_step(struct connection *c)
{
    switch (c->state) {
    case CONNECTION_HEAD:
        return step_head(c);
    case CONNECTION_EXCHANGE:
        return step_exchange(c);
    case CONNECTION_DRAIN:
        return step_drain(c);
    case CONNECTION_LINGER:
    case CONNECTION_CLOSED:
        c->view = BYTES_NONE;
        return false;
    }
    IMPOSSIBLE("a connection in no state");
}

/* Back-pressure: stop reading while bytes wait for a handler or for room in the queue. */
static void settle(struct connection *c)
{
    bool stuck = c->input.size > 0 &&
                 (c->state == CONNECTION_EXCHANGE ||
                  (c->state == CONNECTION_HEAD && stream_queued(&c->stream) > QUEUE_LOW));

    if (c->state == CONNECTION_CLOSED || stuck == c->is_paused) {
        return;
    }
    c->is_paused = stuck;
    if (stuck) {
        stream_pause(&c->stream);
    } else {
        stream_resume(&c->stream);
    }
}

static void run(struct connection *c, struct bytes view, bool is_borrowed)
{
    PRE(!c->advancing);
    c->view = view;
    c->n_drained = 0;
    c->advancing = true;
    if (c->exchange != NULL) {
        log_origin_set(&c->exchange->request);
    }
    while (connection_step(c)) {
    }
    log_origin_set(&log_origin_none);
    c->advancing = false;
    if (is_borrowed) {
        buffer_append(&c->input, c->view);
    } else {
        buffer_skip(&c->input, c->input.size - c->view.size);
    }
    c->view = BYTES_NONE;
    if (c->input.size == 0 && c->exchange == NULL) { /* It may stay idle for long. */
        buffer_release(&c->input);
        listener_end_long_head(c);
    }
    settle(c);
    if (c->n_drained == DRAINED_MAX) {
        connection_kick(c);
    }
}

void connection_advance(struct connection *connection)
{
    run(connection, buffer_view(&connection->input), false);
}

/* --- events of the stream --------------------------------------------------------------------- */

static void ready_cb(struct stream *stream)
{
    struct connection *c = stream->data;

    /* Load balancers connect in advance. */
    c->deadline_ms = now_ms(c) + (c->listener->is_closing && !transfers_awaits_request(c)
                                      ? FIRST_MS
                                      : c->listener->options.idle_ms);
}

static void received_cb(struct stream *stream, struct bytes bytes)
{
    struct connection *c = stream->data;

    c->received += bytes.size;
    if (c->input.size == 0) {
        run(c, bytes, true);
        return;
    }
    buffer_append(&c->input, bytes);
    if (buffer_status(&c->input) != OK) { /* Only possible if a stream ignores the pause. */
        connection_close(c);
        return;
    }
    connection_advance(c);
}

static void ended_cb(struct stream *stream)
{
    struct connection *c = stream->data;

    c->has_ended = true;
    if (c->exchange != NULL) {
        exchange_note_hang_up(c->exchange);
    }
    connection_advance(c);
    close_when_flushed(c);
}

static void drained_cb(struct stream *stream)
{
    struct connection *c = stream->data;

    connection_advance(c);
    close_when_flushed(c);
}

static struct bytes not_tls_cb(struct stream *stream)
{
    static const char answer[] =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\nContent-Length: 151\r\n"
        "Docker-Distribution-API-Version: registry/2.0\r\nConnection: close\r\n\r\n"
        "{\"errors\":[{\"code\":\"UNSUPPORTED\",\"message\":\"a plain HTTP request was sent to a "
        "port that speaks TLS: use https://\",\"detail\":{\"reason\":\"UNSUPPORTED\"}}]}";
    struct connection *c = stream->data;

    listener_tell(c->listener, "plain HTTP", "TLS", stream);
    return c->listener->options.is_internal ? BYTES_NONE : BYTES_LITERAL(answer);
}

static void closed_cb(struct stream *stream, enum error why, const char *text)
{
    struct connection *c = stream->data;

    if (why != OK) {
        LOG_DEBUG("http: a connection was closed: %s", text);
    }
    set_closed(c);
    drop_exchange(c);
    listener_end_long_head(c);
    listener_forget(c);
    buffer_release(&c->input);
    memory_wipe(&c->login, sizeof c->login);
    certificate_forget(c);
    free(c);
}

static const struct stream_events events = {
    .ready = ready_cb,
    .received = received_cb,
    .ended = ended_cb,
    .not_tls = not_tls_cb,
    .drained = drained_cb,
    .closed = closed_cb,
};

void connection_open(struct http_listener *listener, bool is_admin)
{
    struct connection *c = memory_zero(sizeof *c);
    uv_stream_t *server = is_admin ? (uv_stream_t *)&listener->admin
                                   : (uv_stream_t *)&listener->tcp;

    c->listener = listener;
    c->is_admin = is_admin;
    c->active_ms = now_ms(c);
    c->stream.data = c;
    list_init(&c->link);
    list_init(&c->ready);
    buffer_init(&c->input, INPUT_MAX);
    stream_accept(&c->stream, listener->loop, server, is_admin ? NULL : listener->options.tls,
                  TLS_HANDSHAKE_MS, &events);
    certificate_ask(c);
    if (listener->n_open >= listener->options.connections_max) {
        listener_make_room(listener);
    }
    list_append(&listener->connections, &c->link);
    listener->n_connections++;
    listener->n_open++;
    if (listener->n_open > listener->options.connections_max) {
        connection_close(c); /* All others are busy: the client must retry. */
    }
}

/* --- deadlines -------------------------------------------------------------------------------- */

static void deadline_passed(struct connection *c)
{
    c->deadline_ms = 0;
    switch (c->state) {
    case CONNECTION_HEAD:
        if (c->has_begun) {
            refuse(c, 408, "the request's header took too long");
        } else {
            linger(c, LINGER_MS);
        }
        break;
    case CONNECTION_EXCHANGE:
        if (c->is_cut) {
            connection_close(c);
        } else {
            cut_body(c, 408, "the request's body took too long");
        }
        break;
    case CONNECTION_DRAIN:
        drop_exchange(c);
        linger(c, LINGER_MS);
        break;
    case CONNECTION_LINGER:
        connection_close(c);
        break;
    case CONNECTION_CLOSED:
        break;
    }
    if (c->state != CONNECTION_CLOSED) {
        connection_advance(c);
    }
}

/* True if the client is still receiving its answer, which write_ms limits. The next deadline starts
 * afterwards. */
static bool is_taking(const struct connection *c, size_t queued)
{
    return queued > 0 && c->deadline_ms != 0 &&
           (c->state == CONNECTION_LINGER || (c->state == CONNECTION_HEAD && !c->has_begun));
}

static bool is_body_given_up(const struct connection *c)
{
    struct exchange *exchange = c->exchange;

    return exchange != NULL && exchange->body_state == BODY_STREAM &&
           exchange->sink.is_given_up != NULL && exchange->sink.is_given_up(exchange);
}

void connection_sweep(struct connection *connection, uint64_t now)
{
    size_t queued = stream_queued(&connection->stream);
    uint64_t flushed = connection->written - stream_unsent(&connection->stream);

    if (is_taking(connection, queued)) {
        connection->deadline_ms = now + (connection->state == CONNECTION_LINGER
                                             ? LINGER_MS
                                             : connection->listener->options.idle_ms);
    }
    if (queued == 0) {
        connection->write_deadline_ms = 0;
    } else if (connection->write_deadline_ms == 0 || flushed != connection->flushed) {
        connection->write_deadline_ms = now + connection->listener->options.write_ms;
    } else if (now >= connection->write_deadline_ms && connection->state != CONNECTION_CLOSED) {
        connection_close(connection);
        return;
    }
    connection->flushed = flushed;
    if (connection->deadline_ms != 0 &&
        (now >= connection->deadline_ms || is_body_given_up(connection))) {
        deadline_passed(connection);
    } else if (connection->listener->is_closing && connection->is_used) {
        connection_kick(connection); /* Its next request may no longer be awaited. */
    }
}
