#include "node/http/transfers.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"
#include "node/core/route.h"
#include "node/core/traffic/request.h"
#include "node/http/exchange.h"
#include "node/http/private.h"

#include <stdio.h>
#include <string.h>

/* After the last byte of an upload, its node may have to sync a large blob or send it to another
 * node. The connection is silent meanwhile. */
constexpr unsigned STORING_MS = 60000;
constexpr unsigned PAUSE_MS = 15000; /* A client that is silent for longer has finished. */

static bool is_upload(const struct exchange *exchange)
{
    const struct route *route = exchange->match.route;

    if (route == NULL || (exchange->message.method & (HTTP_POST_ | HTTP_PATCH_ | HTTP_PUT_)) == 0) {
        return false;
    }
    return request_kind_of(route, exchange->message.method) == KIND_PUSH_BLOB ||
           strstr(route->pattern, "/internal/v1/uploads/") != NULL ||
           strcmp(route->pattern, "/internal/v1/blobs/{digest}") == 0;
}

static bool has_transfer(const struct connection *connection)
{
    const struct exchange *exchange = connection->exchange;

    if (connection->state != CONNECTION_EXCHANGE) {
        /* The end of an answer may still wait in the queue. */
        return connection->state != CONNECTION_CLOSED && stream_queued(&connection->stream) > 0;
    }
    /* Another thread may be using the exchange. Between nodes, only a client's request has an id.
     */
    if (exchange->background != NULL ||
        (exchange->is_internal && exchange_header(exchange, "X-Request-Id").size == 0)) {
        return false;
    }
    return exchange->is_started ? exchange->length >= 0 : is_upload(exchange);
}

static uint64_t later(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* For a connection that has a transfer. */
static bool is_making_progress(const struct connection *connection, uint64_t now_ms)
{
    const struct http_listener *listener = connection->listener;
    const struct exchange *exchange = connection->exchange;
    uint64_t since_ms = later(connection->progress_ms, listener->wait_begun_ms);
    bool is_storing = false;

    if (exchange != NULL) {
        since_ms = later(since_ms, exchange->started_ms);
        is_storing = exchange->message.is_complete && !exchange->is_started;
    }
    return now_ms < listener->wait_until_ms &&
           now_ms < since_ms + (is_storing ? STORING_MS : TRANSFER_STALL_MS);
}

/* The query is left out, since it may hold secrets. */
static void describe(const struct connection *connection, char *text, size_t size)
{
    const struct exchange *exchange = connection->exchange;
    char address[64];

    stream_peer_address(&connection->stream, address);
    if (exchange == NULL) {
        snprintf(text, size, "an answer to %s", address);
    } else {
        struct bytes target = exchange->message.target;
        ptrdiff_t query = bytes_find(target, '?');
        struct bytes path = query < 0 ? target : bytes_slice(target, 0, (size_t)query);

        snprintf(text, size, BYTES_FMT " " BYTES_FMT " from %s",
                 BYTES_ARG(exchange->message.method_text), (int)(path.size < 160 ? path.size : 160),
                 (const char *)path.data, address);
    }
}

void transfers_await(struct http_listener *listener, uint64_t limit_ms, bool is_alone)
{
    listener->awaits_requests = !is_alone && !listener->options.is_internal;
    listener->wait_begun_ms = clock_monotonic_ms();
    listener->wait_until_ms = listener->wait_begun_ms + limit_ms;
}

void transfers_count(struct http_listener *listener, struct transfers *out)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (listener == NULL) {
        return;
    }
    LIST_FOR_EACH (item, &listener->connections) {
        const struct connection *connection = container_of(item, struct connection, link);
        const struct exchange *exchange = connection->exchange;

        out->has_early |= transfers_awaits_request(connection);
        if (!has_transfer(connection) || !is_making_progress(connection, now_ms)) {
            continue;
        }
        if (exchange != NULL && is_upload(exchange)) {
            out->n_uploads++;
        } else {
            out->n_downloads++;
        }
        out->has_early |= exchange != NULL && exchange->started_ms <= listener->wait_begun_ms;
        if (out->example[0] == '\0') {
            describe(connection, out->example, sizeof out->example);
        }
    }
}

bool transfers_awaits_request(const struct connection *connection)
{
    const struct http_listener *listener = connection->listener;
    uint64_t now_ms = uv_now(listener->loop);

    return listener->awaits_requests && connection->state == CONNECTION_HEAD &&
           connection->active_ms != 0 && now_ms < connection->active_ms + PAUSE_MS &&
           now_ms < listener->drain_deadline_ms;
}

void transfers_note_answer(struct connection *connection)
{
    const struct route *route = connection->exchange->match.route;

    if (route != NULL &&
        (strncmp(route->pattern, "/v2", 3) == 0 || strcmp(route->pattern, "/token") == 0)) {
        connection->active_ms = uv_now(connection->listener->loop);
    }
}

void transfers_note_progress(struct connection *connection, uint64_t now_ms)
{
    /* With TLS, the unsent bytes include its overhead, so moved can decrease a little. */
    if ((int64_t)(connection->moved - connection->progress_moved) >= SLOW_BYTES) {
        connection->progress_moved = connection->moved;
        connection->progress_ms = now_ms;
    }
}

bool transfers_give_up_on(const struct connection *connection, uint64_t now_ms, bool is_due)
{
    char text[240];

    if (connection->listener->wait_until_ms == 0 || !has_transfer(connection)) {
        return is_due;
    }
    if (is_making_progress(connection, now_ms)) {
        return false;
    }
    describe(connection, text, sizeof text);
    LOG_WARN("stopping: interrupting %s, because %s", text,
             now_ms < connection->listener->wait_until_ms ? "it makes no progress"
                                                          : "it takes longer than drain_seconds");
    return true;
}
