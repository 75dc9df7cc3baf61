#include "node/http/exchange.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/stream/stream.h"
#include "node/access/access.h"
#include "node/access/decision.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/body_memory.h"
#include "node/http/caller.h"
#include "node/http/connection.h"
#include "node/http/hidden_names.h"
#include "node/http/listener.h"
#include "node/http/message.h"
#include "node/http/private.h"
#include "node/http/record.h"
#include "node/http/remote_name.h"
#include "node/http/request_share.h"
#include "node/http/response.h"
#include "node/http/turns.h"
#include "node/http/waits.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/machine/catalog.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

/* One request as seen by its handler, until the last release; dispatch.c calls the handler. */

/* --- life ------------------------------------------------------------------------------------- */

struct exchange *exchange_create(struct connection *connection)
{
    struct exchange *exchange = memory_zero(sizeof *exchange);
    const uint64_t id = htobe64(connection->listener->next_request++);

    exchange->connection = connection;
    exchange->worker = connection->listener->options.worker;
    exchange->worker->exchanges_pending++;
    exchange->is_internal = connection->listener->options.is_internal;
    exchange->has_tls = connection->listener->options.tls != NULL;
    exchange->listen_address = connection->listener->options.address;
    exchange->prefix = exchange->is_internal ? NULL : connection->listener->options.prefix;
    exchange->peer_node = stream_peer_node(&connection->stream);
    exchange->references = 1;
    exchange->message.content_length = -1;
    exchange->started_ms = exchange->checked_ms = clock_monotonic_ms();
    if (exchange->worker->catalog != NULL) { /* There is none in unit tests. */
        exchange->checked_index = catalog_applied_index(exchange->worker->catalog);
    }
    identity_clear(&exchange->identity);
    list_init(&exchange->turn);
    buffer_init(&exchange->rights, AUTH_CONTEXT_RIGHTS_MAX);
    buffer_init(&exchange->owners, AUTH_CONTEXT_OWNERS_MAX);
    hex_format(bytes_of(&id, sizeof id), exchange->request.id);
    buffer_init(&exchange->headers, RESPONSE_MAX);
    buffer_reserve(&exchange->headers, 500);
    buffer_init(&exchange->body, 1); /* exchange_read_body() sets the real limit. */
    return exchange;
}

void exchange_hold(struct exchange *exchange)
{
    PRE(!background_is_this_thread());
    PRE(exchange->references > 0);
    exchange->references++;
}

void exchange_release(struct exchange *exchange)
{
    PRE(!background_is_this_thread());
    PRE(exchange->references > 0);
    if (--exchange->references > 0) {
        return;
    }
    CHECK(exchange->connection == NULL && exchange->check == NULL);
    if (exchange->destroy != NULL) {
        exchange->destroy(exchange->data);
    }
    CHECK(exchange->worker->exchanges_pending > 0);
    exchange->worker->exchanges_pending--;
    body_memory_release(exchange);
    json_decref(exchange->token.claims);
    json_decref(exchange->job);
    http_message_release(&exchange->message);
    remote_names_release(exchange);
    free(exchange->mirror_path);
    free(exchange->dry_run_path);
    json_decref(exchange->preview);
    buffer_release(&exchange->rights);
    buffer_release(&exchange->owners);
    buffer_release(&exchange->headers);
    buffer_release(&exchange->body);
    free(exchange);
}

void exchange_detach(struct exchange *exchange)
{
    void (*drained_cb)(struct exchange *) = exchange->drained_cb;
    bool tell = exchange->body_state == BODY_STREAM && !exchange->is_ended;

    wait_end(exchange);
    if (exchange->background != NULL) {
        background_cancel(exchange->background);
    } else {
        exchange_record(exchange, false);
    }
    request_share_end(exchange);
    list_remove(&exchange->turn);
    exchange->connection = NULL;
    exchange->drained_cb = NULL;
    exchange->body_state = BODY_FINISHED;
    if (tell) {
        exchange->sink.end(exchange, ERROR_PEER);
    }
    if (drained_cb != NULL) {
        drained_cb(exchange);
    }
    exchange_release(exchange);
}

bool exchange_is_gone(const struct exchange *exchange)
{
    PRE(!background_is_this_thread());
    return exchange->connection == NULL;
}

void exchange_set_data(struct exchange *exchange, void *data, void (*destroy)(void *data))
{
    exchange->data = data;
    exchange->destroy = destroy;
}

void *exchange_data(const struct exchange *exchange)
{
    return exchange->data;
}

/* --- the request ------------------------------------------------------------------------------ */

struct worker *exchange_worker(struct exchange *exchange)
{
    return exchange->worker;
}

const struct route *exchange_route(const struct exchange *exchange)
{
    return exchange->match.route;
}

enum http_method exchange_method(const struct exchange *exchange)
{
    return exchange->message.method;
}

struct bytes exchange_path(const struct exchange *exchange)
{
    return exchange->message.path;
}

struct bytes exchange_target(const struct exchange *exchange)
{
    return exchange->message.target;
}

struct bytes exchange_parameter(const struct exchange *exchange, const char *key)
{
    size_t i;

    for (i = 0; i < exchange->match.n; i++) {
        if (bytes_equal_string(exchange->match.keys[i], key)) {
            return exchange->match.values[i];
        }
    }
    return BYTES_NONE;
}

struct bytes exchange_first_parameter(const struct exchange *exchange)
{
    const char *key = strchr(exchange->match.route->pattern, '{');

    for (size_t i = 0; key != NULL && i < exchange->match.n; i++) {
        if (bytes_equal(exchange->match.keys[i], bytes_of(key + 1, strcspn(key + 1, "}")))) {
            return exchange->match.values[i];
        }
    }
    return BYTES_NONE;
}

bool exchange_query(const struct exchange *exchange, const char *key, size_t i, struct bytes *value)
{
    size_t j;

    for (j = 0; j < exchange->message.n_parameters; j++) {
        if (bytes_equal_string(exchange->message.parameters[j].name, key) && i-- == 0) {
            *value = exchange->message.parameters[j].value;
            return true;
        }
    }
    *value = BYTES_NONE;
    return false;
}

struct bytes exchange_header(const struct exchange *exchange, const char *name)
{
    const struct http_field *header = http_message_header(&exchange->message, name, 0);

    return header == NULL ? BYTES_NONE : header->value;
}

int64_t exchange_content_length(const struct exchange *exchange)
{
    return exchange->message.content_length;
}

bool exchange_has_body(const struct exchange *exchange)
{
    return exchange->message.is_chunked || exchange->message.content_length > 0;
}

struct bytes exchange_actor(const struct exchange *exchange)
{
    return bytes_of(exchange->identity.name, exchange->identity.size);
}

json_t *exchange_job(const struct exchange *exchange)
{
    return exchange->job != NULL ? exchange->job : json_object_get(exchange->token.claims, "job");
}

bool exchange_may(const struct exchange *exchange, unsigned action, struct bytes repository)
{
    return access_may(exchange->worker, &exchange->identity, action, repository);
}

bool exchange_may_in(const struct exchange *exchange, struct catalog_txn *txn, unsigned action,
                     struct bytes repository)
{
    struct access_view view;

    access_view_open(&view, exchange->worker, &exchange->identity, txn);
    return access_view_may(&view, action, repository);
}

enum error exchange_check_action(const struct exchange *exchange, unsigned action,
                                 struct bytes repository, struct reason *why)
{
    enum error error =
        access_check_action(exchange->worker, &exchange->identity, action, repository, why);

    return action == ACTION_PULL ? names_hide_owner(exchange, repository, error, why) : error;
}

void exchange_view_access(const struct exchange *exchange, struct catalog_txn *txn,
                          struct access_view *out)
{
    access_view_open(out, exchange->worker, &exchange->identity, txn);
}

bool exchange_is_for_public_metrics(const struct exchange *exchange)
{
    return exchange->match.route->access == ACCESS_STATUS &&
           strcmp(exchange->match.route->pattern, "/metrics") == 0 &&
           !exchange->connection->listener->options.has_metrics_login;
}

bool exchange_is_internal(const struct exchange *exchange)
{
    return exchange->is_internal;
}

/* --- the body --------------------------------------------------------------------------------- */

/* Send "100 Continue" to a client that waits for it, now that the handler reads the body. */
static void invite_body(struct exchange *exchange)
{
    if (exchange->connection == NULL) {
        return;
    }
    if (exchange->message.expects_continue && !exchange->is_started) {
        exchange->message.expects_continue = false;
        connection_write(exchange->connection, BYTES_LITERAL("HTTP/1.1 100 Continue\r\n\r\n"));
    }
    connection_kick(exchange->connection);
}

static void fail_body_size(struct exchange *exchange, size_t limit)
{
    struct reason why;

    exchange_fail(exchange,
                  fail(&why, ERROR_TOO_LARGE,
                       "the request's body is larger than the %zu bytes that this path accepts",
                       limit),
                  &why);
}

void exchange_read_body(struct exchange *exchange, size_t limit, exchange_body_cb cb)
{
    PRE(exchange->body_state == BODY_UNREAD || exchange_is_gone(exchange));
    if (exchange_is_gone(exchange) || exchange->is_started) {
        return;
    }
    if (exchange->message.content_length > 0 &&
        (uint64_t)exchange->message.content_length > limit) {
        fail_body_size(exchange, limit);
        return;
    }
    buffer_init(&exchange->body, limit);
    exchange->body_cb = cb;
    exchange->body_state = BODY_WHOLE;
    body_memory_for_text(exchange, invite_body);
}

void exchange_stream_body(struct exchange *exchange, const struct exchange_sink *sink)
{
    PRE(exchange->body_state == BODY_UNREAD || exchange_is_gone(exchange));
    if (exchange_is_gone(exchange)) {
        return;
    }
    exchange->sink = *sink;
    exchange->body_state = BODY_STREAM;
    invite_body(exchange);
}

void exchange_pause_body(struct exchange *exchange)
{
    exchange->is_paused = true;
}

void exchange_resume_body(struct exchange *exchange)
{
    exchange->is_paused = false;
    if (exchange->connection != NULL) {
        connection_kick(exchange->connection);
    }
}

bool exchange_wants_body(const struct exchange *exchange)
{
    return (exchange->body_state == BODY_WHOLE || exchange->body_state == BODY_STREAM) &&
           !exchange->is_paused;
}

void exchange_take_piece(struct exchange *exchange, struct bytes piece)
{
    PRE(exchange_wants_body(exchange));
    exchange->received += piece.size;
    if (exchange->body_state == BODY_STREAM) {
        exchange->sink.piece(exchange, piece);
        return;
    }
    buffer_append(&exchange->body, piece);
    if (buffer_status(&exchange->body) != OK) {
        exchange->body_state = BODY_FINISHED;
        fail_body_size(exchange, exchange->body.limit);
    }
}

static void pass_body(struct exchange *exchange)
{
    /* Some effects of the API are no commands, and have no auth context. Those of /v2 all are. */
    if (exchange_is_v2(exchange) || exchange_is_confirmed(exchange)) {
        exchange->body_cb(exchange, buffer_view(&exchange->body));
    }
}

static void pass_body_in_turn(struct exchange *exchange)
{
    exchange_take_turn(exchange, pass_body);
}

void exchange_take_end(struct exchange *exchange)
{
    enum body_state was = exchange->body_state;

    PRE(exchange_wants_body(exchange) && exchange->message.is_complete);
    exchange->body_state = BODY_FINISHED;
    if (was == BODY_STREAM) {
        exchange->sink.end(exchange, OK);
    } else {
        body_memory_for_tree(exchange, pass_body_in_turn);
    }
}
