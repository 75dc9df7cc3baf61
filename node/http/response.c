#include "node/http/response.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/before_handler.h"
#include "node/http/caller.h"
#include "node/http/challenge.h"
#include "node/http/connection.h"
#include "node/http/cors.h"
#include "node/http/error.h"
#include "node/http/exchange.h"
#include "node/http/hidden_names.h"
#include "node/http/listener.h"
#include "node/http/private.h"
#include "node/http/proxied.h"
#include "node/http/record.h"
#include "node/http/refusal.h"
#include "node/http/waits.h"
#include "promotion/wording/migrations/remedy.h"
#include "store/catalog/access/rights.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Answers. The handler's headers are sent between the status line and the common headers. Answers
 * are dropped if the client is gone, or was already answered. */

constexpr int VALUE_MAX = 16384;
constexpr int TOGETHER_MAX = 16384; /* Head and body up to this size are sent in one write. */
constexpr unsigned JSON_MAX = STREAM_QUEUE_MAX / 2;

/* Pages of other sites may not embed an answer in a frame, to make their readers click there. */
#define NO_FRAMES "frame-ancestors 'none'"

bool exchange_wants_page(const struct exchange *exchange)
{
    static const char html[] = "text/html";
    struct bytes types = exchange_header(exchange, "Accept");

    return (exchange_method(exchange) & (unsigned)(HTTP_GET_ | HTTP_HEAD_)) != 0 &&
           types.size > 0 && memmem(types.data, types.size, html, sizeof html - 1) != NULL;
}

bool exchange_is_v2(const struct exchange *exchange)
{
    struct bytes path = exchange->message.path;

    return bytes_equal_string(path, "/v2") || bytes_starts_with(path, BYTES_LITERAL("/v2/")) ||
           bytes_starts_with(path, BYTES_LITERAL("/mirror/"));
}

static bool is_over(const struct exchange *exchange)
{
    PRE(!background_is_this_thread());
    return exchange->connection == NULL || exchange->is_started;
}

bool exchange_has_ended(const struct exchange *exchange)
{
    return exchange_is_gone(exchange) || exchange->is_ended;
}

static void append_header(struct buffer *out, const char *name, const char *value)
{
    buffer_append_string(out, name);
    buffer_append(out, BYTES_LITERAL(": "));
    buffer_append_string(out, value);
    buffer_append(out, BYTES_LITERAL("\r\n"));
}

/* For constant headers, with their line ends. */
#define APPEND_LINES(out, lines) buffer_append((out), BYTES_LITERAL(lines))

/* Every answer has some numbers, and printf() takes ten times as long. */
static void append_number(struct buffer *out, uint64_t number)
{
    char digits[20];
    size_t at = sizeof digits;

    do {
        digits[--at] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    buffer_append(out, bytes_of(digits + at, sizeof digits - at));
}

static bool is_clean(const char *value)
{
    for (; *value != '\0'; value++) {
        if ((unsigned char)*value < 0x20 || *value == 0x7f) {
            return false;
        }
    }
    return true;
}

/* "/v2/.." and "</v2/..>" are paths on this registry: clients need them with the prefix. */
static void append_address(struct exchange *exchange, const char *name, const char *value)
{
    const char *path = value + (value[0] == '<');

    buffer_print(&exchange->headers, "%s: %.*s%s%s\r\n", name, (int)(path - value), value,
                 path[0] == '/' ? proxied_prefix(exchange) : "", path);
}

static void set_header(struct exchange *exchange, const char *name, const char *value)
{
    if (strlen(value) < VALUE_MAX && is_clean(value)) {
        if (strcmp(name, "Location") == 0 || strcmp(name, "Link") == 0) {
            append_address(exchange, name, value);
        } else {
            append_header(&exchange->headers, name, value);
        }
    } else {
        LOG_WARN(
            "http: header %s was omitted, because it is too long or contains control characters",
            name);
    }
}

void exchange_set_header(struct exchange *exchange, const char *name, const char *format, ...)
{
    char shorts[256], *longer;
    va_list args;
    int n;

    if (strchr(format, '%') == NULL) {
        set_header(exchange, name, format);
        return;
    }
    va_start(args, format);
    if (strcmp(format, "%s") == 0) {
        set_header(exchange, name, va_arg(args, const char *));
        va_end(args);
        return;
    }
    n = vsnprintf(shorts, sizeof shorts, format, args);
    va_end(args);
    CHECK(n >= 0);
    if (n < (int)sizeof shorts) {
        set_header(exchange, name, shorts);
        return;
    }
    longer = memory_alloc((size_t)n + 1);
    va_start(args, format);
    vsnprintf(longer, (size_t)n + 1, format, args);
    va_end(args);
    set_header(exchange, name, longer);
    free(longer);
}

static bool has_login(const struct exchange *exchange)
{
    return exchange_header(exchange, "Authorization").size > 0 ||
           exchange_header(exchange, "Cookie").size > 0;
}

/* Some proxies cache everything that does not forbid it, and serve it to everybody. That is right
 * for public images, but the API's lists for a visitor are shorter than those for users. */
static bool depends_on_caller(const struct exchange *exchange)
{
    return has_login(exchange) || (!exchange->is_internal && !exchange_is_v2(exchange));
}

void exchange_set_lasting(struct exchange *exchange)
{
    exchange_set_header(exchange, "Cache-Control", "%smax-age=31536000, immutable",
                        has_login(exchange) ? "private, " : "");
}

void exchange_set_pushed(struct exchange *exchange)
{
    APPEND_LINES(&exchange->headers,
                 "Content-Disposition: attachment\r\n"
                 "Content-Security-Policy: default-src 'none'; sandbox; " NO_FRAMES "\r\n");
}

/* --- the head --------------------------------------------------------------------------------- */

static void append_status(struct buffer *out, unsigned status)
{
    buffer_append(out, BYTES_LITERAL("HTTP/1.1 "));
    append_number(out, status);
    buffer_append_byte(out, ' ');
    buffer_append_string(out, http_status_text(status));
    buffer_append(out, BYTES_LITERAL("\r\n"));
}

static void append_length(struct buffer *out, uint64_t length)
{
    buffer_append(out, BYTES_LITERAL("Content-Length: "));
    append_number(out, length);
    buffer_append(out, BYTES_LITERAL("\r\n"));
}

static void append_date(struct http_listener *listener, struct buffer *out)
{
    time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm utc;

    if (now != listener->date_s) {
        listener->date_s = now;
        CHECK(gmtime_r(&now, &utc) != NULL);
        CHECK(strftime(listener->date, sizeof listener->date, "%a, %d %b %Y %H:%M:%S GMT", &utc) >
              0);
    }
    append_header(out, "Date", listener->date);
}

static bool has_no_body(unsigned status)
{
    return status == 204 || status == 304;
}

static bool sends_body(const struct exchange *exchange)
{
    return exchange->message.method != HTTP_HEAD_ && !has_no_body(exchange->status);
}

/* Would reading the rest of the request's body take longer than a new connection? */
static bool body_is_in_the_way(const struct exchange *exchange)
{
    const struct http_message *message = &exchange->message;

    return !message->is_complete &&
           (message->expects_continue || (!message->is_chunked && message->left > DRAIN_MAX));
}

/* A stopping node closes its clients' connections one by one, so that none are left at the end. */
static bool is_closing(const struct exchange *exchange)
{
    const struct http_listener *listener = exchange->connection->listener;

    return listener->is_closing ||
           (!listener->options.is_internal && self_is_stopping(exchange->worker->self));
}

static bool has_set(const struct exchange *exchange, const char *name)
{
    return strstr(buffer_string(&exchange->headers), name) != NULL;
}

/* body: sent in the same write. */
static void send_head(struct exchange *exchange, unsigned status, const char *content_type,
                      int64_t length, struct bytes body)
{
    struct buffer head;
    /* The body ends with the connection. */
    bool is_bare = length < 0 && exchange->message.is_http_1_0;

    exchange->is_started = true;
    exchange->status = status;
    exchange->length = length;
    exchange->must_close = exchange->must_close || !exchange->message.keep_alive ||
                           is_closing(exchange) || is_bare || body_is_in_the_way(exchange);
    buffer_init(&head, RESPONSE_MAX + 4096 + TOGETHER_MAX);
    buffer_reserve(&head, 512 + exchange->headers.size + body.size);
    append_status(&head, status);
    append_date(exchange->connection->listener, &head);
    buffer_append(&head, buffer_view(&exchange->headers));
    if (depends_on_caller(exchange) && !has_set(exchange, "Cache-Control: ")) {
        APPEND_LINES(&head, "Cache-Control: private\r\n");
    }
    if (!exchange->is_internal && !has_set(exchange, "Content-Security-Policy: ")) {
        APPEND_LINES(&head, "Content-Security-Policy: " NO_FRAMES "\r\n");
    }
    if (content_type != NULL) {
        append_header(&head, "Content-Type", content_type);
    }
    if (length >= 0 && !has_no_body(status)) {
        append_length(&head, (uint64_t)length);
    } else if (length < 0 && !is_bare) {
        append_header(&head, "Transfer-Encoding", "chunked");
    }
    /* Docker's oldest clients also try /v1/, and assume that it exists unless told otherwise. */
    if (exchange_is_v2(exchange) ||
        bytes_starts_with(exchange->message.path, BYTES_LITERAL("/v1/"))) {
        APPEND_LINES(&head, "Docker-Distribution-API-Version: registry/2.0\r\n");
    }
    append_header(&head, "X-Request-Id", exchange->request.id);
    APPEND_LINES(&head, "X-Content-Type-Options: nosniff\r\n");
    cors_write(exchange, &head);
    if (exchange->must_close) {
        append_header(&head, "Connection", "close");
    } else if (exchange->message.is_http_1_0) {
        append_header(&head, "Connection", "keep-alive");
    }
    buffer_append_string(&head, "\r\n");
    buffer_append(&head, body);
    CHECK(buffer_status(&head) == OK);
    connection_write(exchange->connection, buffer_view(&head));
    buffer_release(&head);
}

/* --- whole answers ---------------------------------------------------------------------------- */

static bool has_room(struct exchange *exchange, size_t size, size_t promised)
{
    return listener_has_room(exchange->connection->listener, exchange->connection->account,
                             size + promised);
}

static void refuse_answer(struct exchange *exchange)
{
    exchange_fail_as(
        exchange, 429, "TOOMANYREQUESTS", NULL,
        "too many large responses are waiting for slow clients; try again in a second");
}

static const struct wait_limit answers = {WAIT_ANSWERS, has_room, refuse_answer};

/* A change cannot start over, and a 429 would say that it was not made. So its answer may take what
 * any connection can queue with small answers. */
static bool may_queue(struct exchange *exchange, size_t size)
{
    if (!exchange_is_repeatable(exchange)) {
        return size <= QUEUE_LOW || has_room(exchange, size, 0);
    }
    return !exchange_is_in_line(exchange, &answers) && has_room(exchange, size, 0);
}

bool exchange_make_room(struct exchange *exchange, size_t size)
{
    if (is_over(exchange) || size <= TOGETHER_MAX || exchange->is_internal ||
        exchange->message.method == HTTP_HEAD_) {
        return true;
    }
    if (!may_queue(exchange, size)) {
        exchange_put_off(exchange, &answers, size);
        return false;
    }
    exchange->connection->listener->waiting += size;
    return true;
}

void exchange_answer(struct exchange *exchange, unsigned status, const char *content_type,
                     struct bytes body)
{
    PRE(http_status_text(status)[0] != '\0');
    PRE(!has_no_body(status) || body.size == 0);
    if (is_over(exchange)) {
        return;
    }
    if (buffer_status(&exchange->headers) != OK) {
        buffer_clear(&exchange->headers);
        exchange_fail_as(exchange, 500, "UNKNOWN", NULL, "the response's headers are too long");
        return;
    }
    /* The handler may have waited, or caught up with the log, since the caller was admitted.
     * Refusals tell something, too. */
    if (status != 401 && status < 500 && !exchange->has_proposed &&
        !exchange_is_confirmed(exchange)) {
        return;
    }
    if (!exchange_make_room(exchange, body.size)) {
        return;
    }
    exchange_send(exchange, status, content_type, body);
}

void exchange_send(struct exchange *exchange, unsigned status, const char *content_type,
                   struct bytes body)
{
    if (is_over(exchange)) {
        return;
    }
    exchange->status = status;
    if (body.size <= TOGETHER_MAX && sends_body(exchange)) {
        send_head(exchange, status, content_type, (int64_t)body.size, body);
        exchange->sent = body.size;
    } else {
        exchange_start(exchange, status, content_type, (int64_t)body.size);
        exchange_write(exchange, body);
    }
    exchange_end(exchange);
}

void response_init_json(struct buffer *out)
{
    buffer_init(out, JSON_MAX);
}

void response_write_json(const struct exchange *exchange, json_t *value_taken, struct buffer *out)
{
    PRE(value_taken != NULL);
    anonymous_hide_people(exchange, value_taken);
    response_init_json(out);
    json_write(out, value_taken);
    json_decref(value_taken);
}

void exchange_answer_json_text(struct exchange *exchange, unsigned status,
                               const struct buffer *text)
{
    if (buffer_status(text) == OK) {
        exchange_answer(exchange, status, "application/json", buffer_view(text));
    } else {
        exchange_fail_as(exchange, 500, "UNKNOWN", NULL, "the response is too large for one page");
    }
}

void exchange_answer_json(struct exchange *exchange, unsigned status, json_t *value_taken)
{
    struct buffer text;

    response_write_json(exchange, value_taken, &text);
    exchange_answer_json_text(exchange, status, &text);
    buffer_release(&text);
}

/* Has room for the reason of a gate with its remedy. */
constexpr int MESSAGE_SIZE = 4096;

/* Many reasons come from the disk or the log, which know no remedy. */
static void add_space_advice(struct worker *worker, char message[MESSAGE_SIZE])
{
    size_t size = strlen(message);

    if (strstr(message, "caisson gc run") == NULL) {
        snprintf(message + size, MESSAGE_SIZE - size,
                 "; free up disk space (`caisson gc run` shows how)");
    }
    /* The message may come from another node. */
    if (worker->space_advice != NULL && strstr(message, "caisson gc run --now") == NULL) {
        size = strlen(message);
        snprintf(message + size, MESSAGE_SIZE - size, "; %s", worker->space_advice(worker));
    }
}

void exchange_fail_with(struct exchange *exchange, const struct oci_error *answer,
                        json_t *detail_taken, const char *text)
{
    const struct oci_error unknown = {503, "UNAVAILABLE", REASON_NO_QUORUM};
    char message[MESSAGE_SIZE];
    unsigned status;

    /* It may have been pushed since, and clients act on a 404, for example by building it again. */
    if (answer->status == 404 && exchange->is_cut_off) {
        json_decref(detail_taken);
        detail_taken = NULL;
        answer = &unknown;
        text = "this site does not have it, and cannot reach the active site to ask whether it "
               "exists; try again, and check `caisson site list`";
    }
    status = answer->status;
    /* The refusal may be about a repository that the request no longer means. */
    if (status < 429 && status != 401 && exchange_refuses_old_names(exchange)) {
        json_decref(detail_taken);
        return;
    }
    remedy_respell_in_error(text, message, sizeof message);
    if (status == 507) {
        add_space_advice(exchange_worker(exchange), message);
    }
    names_hide(exchange, message, sizeof message);
    names_hide_in(exchange, detail_taken);
    exchange_record_why(exchange, message);
    if (status == 401) {
        exchange_challenge(exchange);
    } else if (status == 503) {
        exchange_set_header(exchange, "Retry-After", "1");
    } else if (status == 403 && !exchange_is_gone(exchange)) {
        detail_taken = refusal_note(exchange, answer->code, message, detail_taken);
    }
    exchange_answer_json(exchange, status,
                         oci_error_body(answer->code, answer->reason, message, detail_taken));
}

void exchange_fail_as(struct exchange *exchange, unsigned status, const char *code,
                      json_t *detail_taken, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    exchange_fail_with(exchange, &(struct oci_error){status, code, REASON_NONE}, detail_taken,
                       message);
}

void exchange_fail(struct exchange *exchange, enum error error, const struct reason *why)
{
    struct oci_error answer = oci_error_of(error, exchange_is_v2(exchange));
    struct reason without_owner;

    /* The log's reason would tell the new name of a renamed repository. */
    if (error == ERROR_UNAVAILABLE && exchange_refuses_old_names(exchange)) {
        return;
    }
    /* The reason names the owner. */
    if (error == ERROR_NAME_TAKEN && exchange->named != NULL &&
        !exchange_may(exchange, ACTION_ADMIN, BYTES_NONE)) {
        reason_set(&without_owner,
                   "the name %s is taken in a virtual repository: choose another one, or ask "
                   "an administrator for it (caisson virtual update --add-claim)",
                   exchange->named->used);
        why = &without_owner;
    }
    answer.reason = reason_code_or(why, answer.reason);
    exchange_fail_with(exchange, &answer, NULL,
                       why != NULL && why->text[0] != '\0' ? why->text : error_text(error));
}

void exchange_fail_later(struct exchange *exchange, unsigned seconds, const struct reason *why)
{
    struct oci_error answer = oci_error_of(ERROR_UNAVAILABLE, exchange_is_v2(exchange));
    struct reason message = *why;

    names_hide(exchange, message.text, sizeof message.text);
    exchange_record_why(exchange, message.text);
    exchange_set_header(exchange, "Retry-After", "%u", seconds > 0 ? seconds : 1);
    exchange_answer_json(
        exchange, answer.status,
        oci_error_body(answer.code, reason_code_or(why, answer.reason), message.text, NULL));
}

void response_refuse(struct connection *connection, unsigned status, const char *code,
                     const char *text)
{
    json_t *value =
        oci_error_body(code, status == 429 ? REASON_TOOMANYREQUESTS : REASON_NONE, text, NULL);
    struct buffer body, head;
    char id[17];

    random_hex(id, 8);
    buffer_init(&body, 4096);
    buffer_init(&head, 4096);
    json_write(&body, value);
    json_decref(value);
    append_status(&head, status);
    append_date(connection->listener, &head);
    if (status == 429) {
        append_header(&head, "Retry-After", "1");
    }
    buffer_print(&head,
                 "Content-Type: application/json\r\nContent-Length: %zu\r\n"
                 "Docker-Distribution-API-Version: registry/2.0\r\nX-Request-Id: %s\r\n"
                 "X-Content-Type-Options: nosniff\r\nContent-Security-Policy: " NO_FRAMES "\r\n"
                 "Connection: close\r\n\r\n",
                 body.size, id);
    connection_write(connection, buffer_view(&head));
    connection_write(connection, buffer_view(&body));
    buffer_release(&head);
    buffer_release(&body);
    LOG_DEBUG("http: request %s refused with %u: %s", id, status, text);
}

/* --- answers in pieces ------------------------------------------------------------------------ */

void exchange_start(struct exchange *exchange, unsigned status, const char *content_type,
                    int64_t length)
{
    PRE(http_status_text(status)[0] != '\0' && length >= -1);
    if (!is_over(exchange)) {
        send_head(exchange, status, content_type, length, BYTES_NONE);
    }
}

void exchange_write(struct exchange *exchange, struct bytes piece)
{
    bool is_chunked = exchange->length < 0 && !exchange->message.is_http_1_0;
    char size[24];

    if (exchange->connection == NULL || exchange->is_ended || piece.size == 0) {
        return;
    }
    PRE(exchange->is_started);
    exchange->sent += piece.size;
    if (!sends_body(exchange)) {
        return;
    }
    CHECK(exchange->length < 0 || exchange->sent <= (uint64_t)exchange->length);
    if (is_chunked) {
        snprintf(size, sizeof size, "%zx\r\n", piece.size);
        connection_write(exchange->connection, bytes_of_string(size));
    }
    connection_write(exchange->connection, piece);
    if (is_chunked) {
        connection_write(exchange->connection, BYTES_LITERAL("\r\n"));
    }
}

size_t exchange_queued(const struct exchange *exchange)
{
    return exchange->connection == NULL ? 0 : stream_queued(&exchange->connection->stream);
}

void exchange_on_drained(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    PRE(exchange->connection != NULL && exchange->drained_cb == NULL);
    exchange->drained_cb = cb;
    if (stream_queued(&exchange->connection->stream) == 0) {
        connection_kick(exchange->connection);
    }
}

void exchange_end(struct exchange *exchange)
{
    if (exchange->connection == NULL || exchange->is_ended) {
        return;
    }
    PRE(exchange->is_started);
    if (sends_body(exchange)) {
        if (exchange->length >= 0 && exchange->sent < (uint64_t)exchange->length) {
            exchange_abort(exchange); /* Shorter than announced: the client must notice that. */
            return;
        }
        if (exchange->length < 0 && !exchange->message.is_http_1_0) {
            connection_write(exchange->connection, BYTES_LITERAL("0\r\n\r\n"));
        }
    }
    exchange->is_ended = true;
    exchange->worker->has_woken = true;
    connection_kick(exchange->connection);
}

void exchange_abort(struct exchange *exchange)
{
    if (exchange->connection == NULL) {
        return;
    }
    exchange->is_ended = true;
    response_log(exchange);
    connection_close(exchange->connection);
}

void response_log(const struct exchange *exchange)
{
    const struct log_origin before = log_origin();
    ptrdiff_t query = bytes_find(exchange->message.target, '?');
    /* Omit the query: answers to webhooks have their token there. */
    size_t size = query < 0 || query > 1024 ? 1024 : (size_t)query;

    log_origin_set(&exchange->request);
    LOG_DEBUG("http: actor=%.*s method=%.*s target=%.*s status=%u bytes=%llu ms=%llu",
              (int)exchange->identity.size, exchange->identity.name,
              BYTES_ARG(exchange->message.method_text),
              BYTES_ARG(bytes_slice(exchange->message.target, 0, size)), exchange->status,
              (unsigned long long)exchange->sent,
              (unsigned long long)(clock_monotonic_ms() - exchange->started_ms));
    log_origin_set(&before);
}
