/* A forwarded upload request: the body is sent to the owner as it arrives, then the owner's
 * complete answer is sent to the client. If the owner is restarting, the request waits for it. If
 * the owner cannot be reached otherwise, the session is lost for now: 404, so that clients start
 * the blob again (retries after a 503 would hang on a dead node). If the connection breaks, the
 * outcome is unknown: 503. The exchange is held until the peer request is done. */

#include "node/http/handler/forward.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/peers/body.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/error.h"
#include "node/http/exchange.h"
#include "node/http/handler/cut_upload.h"
#include "node/http/handler/restart_wait.h"
#include "node/http/message.h"
#include "node/http/private.h"
#include "node/http/response.h"

#include <stdlib.h>

constexpr unsigned PROXY_FULL = 512 * 1024;
/* The owner may read a large blob from slow disks before it answers, and limits its own waits;
 * probes detect if it is dead (node/core/peers/probe.c). */
constexpr unsigned PROXY_IDLE_MS = 60 * 60 * 1000;

struct proxy {
    struct exchange *exchange;
    struct peer_request request;
    struct buffer answer;
    bool has_session; /* Continues an upload on that node. */
    bool is_over, is_paused;
    enum error cut; /* Why the client's body was cut short; OK: it was not. */
    /* The exchange's data from before the proxy took its place. The handler that forwards may still
     * be using it, so it lasts as long as the exchange. */
    void *handler_data;
    void (*handler_destroy)(void *data);
};

static void proxy_destroy(void *data)
{
    struct proxy *proxy = data;

    if (proxy->handler_destroy != NULL) {
        proxy->handler_destroy(proxy->handler_data);
    }
    buffer_release(&proxy->answer);
    free(proxy);
}

static const char *const answer_headers[] = {
    "Location",    "Range",        "Docker-Upload-UUID",   "Docker-Content-Digest",
    "Retry-After", "X-Raft-Index", "X-Caisson-Consistency"};

static void proxy_answer(struct proxy *proxy)
{
    struct exchange *exchange = proxy->exchange;
    const char *type = peer_answer_header(&proxy->request, "Content-Type");
    unsigned status = peer_status(&proxy->request);
    struct bytes body = buffer_view(&proxy->answer);
    json_t *refusal;

    for (size_t i = 0; i < sizeof answer_headers / sizeof answer_headers[0]; i++) {
        const char *value = peer_answer_header(&proxy->request, answer_headers[i]);

        if (value[0] != '\0') {
            exchange_set_header(exchange, answer_headers[i], "%s", value);
        }
    }
    if (status >= 400 && json_parse(body, body.size, &refusal, NULL) == OK) {
        exchange_answer_json(exchange, status, refusal);
    } else {
        exchange_answer(exchange, status, type[0] != '\0' ? type : NULL, body);
    }
}

static void proxy_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct proxy *proxy = container_of(request, struct proxy, request);
    struct exchange *exchange = proxy->exchange;

    proxy->is_over = true;
    if (error == OK && buffer_status(&proxy->answer) == OK && peer_status(request) >= 200) {
        proxy_answer(proxy);
    } else if (proxy->cut != OK) {
        cut_upload_answer(exchange, proxy->cut);
    } else if (error == ERROR_UNAVAILABLE && proxy->has_session) {
        exchange_fail_as(exchange, 404, "BLOB_UPLOAD_UNKNOWN", NULL,
                         "the node that has this upload is unreachable; upload the blob again (%s)",
                         why->text);
    } else {
        exchange_fail(exchange, ERROR_PEER, why);
    }
    exchange_release(exchange);
}

static void proxy_piece(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct proxy, request)->answer, piece);
}

static void proxy_taken(struct peer_request *request)
{
    struct proxy *proxy = container_of(request, struct proxy, request);

    if (proxy->is_paused && peer_queued(request) < PROXY_FULL) {
        proxy->is_paused = false;
        exchange_resume_body(proxy->exchange);
    }
}

static void proxy_body_piece(struct exchange *exchange, struct bytes piece)
{
    struct proxy *proxy = exchange_data(exchange);

    if (proxy->is_over) {
        return;
    }
    peer_write(&proxy->request, piece);
    if (peer_queued(&proxy->request) >= PROXY_FULL && !proxy->is_paused) {
        proxy->is_paused = true;
        exchange_pause_body(exchange);
    }
}

static void proxy_body_end(struct exchange *exchange, enum error error)
{
    struct proxy *proxy = exchange_data(exchange);

    if (proxy->is_over) {
        return;
    }
    if (error == OK) {
        peer_end(&proxy->request);
    } else {
        proxy->cut = error;
        peer_cancel(&proxy->request); /* The owner discards what it received. */
    }
}

static const char *method_text(enum http_method method)
{
    return http_method_name(method == HTTP_HEAD_ ? HTTP_GET_ : method);
}

/* Holds the exchange until the request is done. */
static struct proxy *proxy_open(struct exchange *exchange, uint64_t member, const char *target)
{
    static const struct peer_events events = {
        .piece = proxy_piece, .taken = proxy_taken, .done = proxy_done};
    struct proxy *proxy = memory_zero(sizeof *proxy);

    PRE(!exchange_is_internal(exchange));
    proxy->exchange = exchange;
    proxy->handler_data = exchange->data;
    proxy->handler_destroy = exchange->destroy;
    buffer_init(&proxy->answer, PROXY_ANSWER_MAX);
    exchange_set_data(exchange, proxy, proxy_destroy);
    exchange_hold(exchange);
    peer_request_init(&proxy->request, member, method_text(exchange_method(exchange)), target,
                      &events);
    return proxy;
}

void proxy_to_target(struct exchange *exchange, uint64_t member, const char *target,
                     const char *header, struct bytes value)
{
    struct proxy *proxy = proxy_open(exchange, member, target);

    if (value.size > 0) {
        peer_request_header(&proxy->request, header, value);
    }
    peer_request_start(exchange_worker(exchange)->peers, &proxy->request);
}

/* Forward the client's request unchanged, on its behalf. */
static struct proxy *proxy_open_same(struct exchange *exchange, uint64_t member)
{
    char *target = bytes_to_string(exchange_target(exchange));
    struct proxy *proxy = proxy_open(exchange, member, target);
    struct buffer credential;

    free(target);
    proxy->request.idle_ms = PROXY_IDLE_MS;
    peer_request_header(&proxy->request, "X-Caisson-Actor", exchange_actor(exchange));
    buffer_init(&credential, HTTP_HEADERS_MAX);
    exchange_write_credential(exchange, &credential);
    peer_request_header(&proxy->request, CREDENTIAL_HEADER, buffer_view(&credential));
    buffer_release(&credential);
    return proxy;
}

/* Send the request, and its body as it arrives. */
static void proxy_start(struct proxy *proxy)
{
    static const struct exchange_sink sink = {.piece = proxy_body_piece, .end = proxy_body_end};
    struct exchange *exchange = proxy->exchange;
    unsigned with_body = HTTP_POST_ | HTTP_PATCH_ | HTTP_PUT_;
    bool has_body = exchange_has_body(exchange) && (exchange_method(exchange) & with_body) != 0;

    if (has_body) {
        peer_request_stream(&proxy->request, exchange_content_length(exchange));
    }
    peer_request_start(exchange_worker(exchange)->peers, &proxy->request);
    if (has_body && exchange_is_gone(exchange)) {
        peer_cancel(&proxy->request);
    } else if (has_body) {
        exchange_stream_body(exchange, &sink);
    }
}

void proxy_to_member(struct exchange *exchange, uint64_t member)
{
    proxy_start(proxy_open_same(exchange, member));
}

static void proxy_upload(struct exchange *exchange, uint64_t owner)
{
    struct bytes range = exchange_header(exchange, "Content-Range");
    struct proxy *proxy = proxy_open_same(exchange, owner);

    proxy->has_session = exchange_method(exchange) != HTTP_POST_;
    if (range.size > 0) {
        peer_request_header(&proxy->request, "Content-Range", range);
    }
    proxy_start(proxy);
}

void proxy_to_owner(struct exchange *exchange, uint64_t owner)
{
    /* Any node can start an upload, so do not wait for this one. */
    if (exchange_method(exchange) == HTTP_POST_) {
        proxy_upload(exchange, owner);
    } else {
        restart_wait(exchange, owner, proxy_upload);
    }
}

bool proxy_is_running(const struct exchange *exchange)
{
    const struct proxy *proxy = exchange_data(exchange);

    return proxy != NULL && !proxy->is_over;
}

void proxy_cancel(struct exchange *exchange)
{
    if (proxy_is_running(exchange)) {
        peer_cancel(&((struct proxy *)exchange_data(exchange))->request);
    }
}
