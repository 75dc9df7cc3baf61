#include "node/events/post.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/config.h"
#include "node/core/log_time.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/retry_after.h"
#include "node/core/secret_file.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "node/events/webhook_sign.h"
#include "promotion/gates/webhook.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* The question holds all that an attempt needs, here or at another member:
 *
 *   {"id", "url" or "url_secret", "secret", "secret_header", "timeout_ms",
 *    "content_type" and "body" for an event, or "document" and "callback" for a gate}
 *
 * Without a body or a document, the attempt only connects. */

constexpr unsigned TIMEOUT_MS = 10000;
constexpr unsigned CHECK_MS = 5000;

static const char *text_of(const struct post *post, const char *key)
{
    const char *text = json_member_string(post->question, key);

    return text != NULL ? text : "";
}

static bool is_event(const struct post *post)
{
    return json_object_get(post->question, "body") != NULL;
}

static bool is_check(const struct post *post)
{
    return !is_event(post) && json_object_get(post->question, "document") == NULL;
}

static void post_release(struct post *post)
{
    secret_release(&post->url);
    buffer_release(&post->body);
    json_decref(post->question);
}

void post_cancel(struct post *post)
{
    errand_cancel(&post->errand);
    file_read_cancel(&post->read);
    outbound_cancel(&post->request);
    post_release(post);
}

/* --- the answer ------------------------------------------------------------------------------- */

static enum post_result result_of(unsigned status)
{
    switch (status) {
    case 401: /* These are about the login, the address or the moment, not about the event. */
    case 403:
    case 404:
    case 407:
    case 408:
    case 410:
    case 429:
        return POST_FAILED;
    default:
        return status / 100 == 2 ? POST_DELIVERED : status / 100 == 4 ? POST_REFUSED : POST_FAILED;
    }
}

static void answered_cb(struct outbound_request *request, enum error error,
                        const struct reason *why)
{
    struct post *post = container_of(request, struct post, request);
    /* Only the status counts, even if the rest of the answer is too long or never comes. */
    struct post_outcome outcome = {
        .result = result_of(request->status), .status = request->status, .why = *why};
    const enum errand_result result = errand_result_of(request, error, why);
    char text[64];

    if (error == OK && is_check(post) && (request->status == 0 || result == ERRAND_ANSWERED)) {
        post->outcome.result = POST_DELIVERED;
        errand_tried(&post->errand, ERRAND_ANSWERED, why);
        return;
    }
    if (error == OK) {
        outcome.is_complete = true;
        outcome.body = buffer_view(&request->answer);
        outbound_status_explain(request, why, &outcome.why);
    } else if (is_event(post) && (error == ERROR_TOO_LARGE || outcome.result == POST_REFUSED)) {
        outbound_status_explain(request, &(struct reason){""}, &outcome.why);
    }
    if (!outbound_header(request, "Retry-After", text, sizeof text) ||
        !retry_after_read(bytes_of_string(text), agreed_time_ms(post->worker), &outcome.pause_ms)) {
        outcome.pause_ms = 0;
    }
    post->outcome = outcome;
    errand_tried(&post->errand, result, &outcome.why);
}

/* --- the request ------------------------------------------------------------------------------ */

/* Returns the content type, or NULL. Without `registry`, the cluster goes by this node's address.
 */
static const char *write_body(struct post *post, struct catalog_txn *txn,
                              const struct webhook_record *webhook, const struct event *event,
                              struct buffer *out)
{
    const struct self *self = post->worker->self;
    struct event_origin origin = {.registry = webhook->registry};
    /* A name of its own leads to the proxy, if there is one, and proxies are there for TLS. */
    bool is_tls = self->is_tls || (origin.registry.size > 0 && self->config->trusted_proxies.n > 0);
    struct member_record member;
    char url[WEBHOOK_REGISTRY_MAX + CONFIG_TEXT_MAX + 16];

    if (origin.registry.size == 0) {
        origin.registry = catalog_member(txn, self->id, &member) == OK
                              ? member.client_address
                              : bytes_of_string(self->config->listen);
    }
    snprintf(url, sizeof url, "%s://" BYTES_FMT "%s", is_tls ? "https" : "http",
             BYTES_ARG(origin.registry), self->config->http_prefix);
    origin.url = bytes_of_string(url);
    return webhook_body(webhook->format, event, &origin, out);
}

static bool is_one_line(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < ' ' || text.data[i] == 0x7f) {
            return false;
        }
    }
    return true;
}

/* A request that lacks its callback could not be answered. */
static enum error add_callback(struct post *post, const struct webhook_secret *secret,
                               json_t *document, struct reason *why)
{
    const struct self *self = post->worker->self;
    char token[WEBHOOK_TOKEN_SIZE + 1];
    struct member_record member;
    struct catalog_txn txn;
    bool is_member;

    webhook_token(secret, text_of(post, "id"), token);
    catalog_read(post->worker->catalog, &txn);
    is_member = catalog_member(&txn, self->id, &member) == OK;
    if (is_member) {
        json_object_set_new(
            json_object_get(document, "data"), "callback",
            json_sprintf("%s://" BYTES_FMT "%s?token=%s", self->is_tls ? "https" : "http",
                         BYTES_ARG(member.client_address), text_of(post, "callback"), token));
    }
    catalog_read_end(&txn);
    return is_member ? OK : fail(why, ERROR_UNAVAILABLE, "the node was removed from the cluster");
}

static enum error fill_body(struct post *post, const struct webhook_secret *secret,
                            struct reason *why)
{
    json_t *document = json_object_get(post->question, "document");
    enum error error = OK;

    if (document == NULL) {
        return errand_unpack(post->question, "body", &post->body)
                   ? OK
                   : fail(why, ERROR_INVALID, "the event is malformed");
    }
    if (secret != NULL && text_of(post, "callback")[0] != '\0') {
        error = add_callback(post, secret, document, why);
    }
    json_write(&post->body, document);
    return error;
}

/* secret: NULL for none. */
static void send_body(struct post *post, const struct webhook_secret *secret)
{
    static const char *const wanted[] = {"Retry-After", NULL};
    const struct bytes body = buffer_view(&post->body);
    char lines[6][WEBHOOK_HEADER_MAX] = {""};
    const char *headers[8] = {"Expect:"};
    const struct outbound_message message = {.url = buffer_string(&post->url),
                                             .headers = headers,
                                             .body = is_check(post) ? NULL : &body,
                                             .wanted = wanted,
                                             .answer_max = OUTBOUND_ANSWER_MAX,
                                             .timeout_ms = post->errand.attempt_ms,
                                             .keeps_connection = is_event(post),
                                             .only_connects = is_check(post)};
    const char *secret_header = text_of(post, "secret_header");

    webhook_headers(is_check(post) ? NULL : secret, text_of(post, "id"),
                    agreed_time_ms(post->worker) / 1000, body, lines);
    snprintf(lines[3], sizeof lines[3], "Content-Type: %s", text_of(post, "content_type"));
    if (secret != NULL && is_event(post)) {
        webhook_body_signature(secret, body, lines[4]);
    }
    if (secret != NULL && is_event(post) && secret_header[0] != '\0') {
        snprintf(lines[5], sizeof lines[5], "%s: %s", secret_header, buffer_string(&secret->text));
    }
    for (size_t i = 0, n = 1; i < sizeof lines / sizeof lines[0]; i++) {
        if (lines[i][0] != '\0') {
            headers[n++] = lines[i];
        }
    }
    outbound_send(post->outbound, &post->request, &message, answered_cb);
    memory_wipe(lines, sizeof lines);
}

static enum error send_signed(struct post *post, const struct webhook_secret *secret,
                              struct reason *why)
{
    enum error error = fill_body(post, secret, why);

    if (error == OK) {
        send_body(post, secret);
    }
    return error;
}

/* --- the files -------------------------------------------------------------------------------- */

static void give_up(struct post *post, const struct reason *why)
{
    errand_tried(&post->errand, ERRAND_UNSENT, why);
}

static enum error read_file(struct post *post, const char *name, size_t limit, file_read_cb cb,
                            struct reason *why)
{
    return webhook_file_read(&post->worker->loop, &post->read,
                             post->worker->self->config->webhook_secrets, name, limit, cb, why);
}

static void secret_cb(struct file_read *read, struct file_copy *copy)
{
    struct post *post = container_of(read, struct post, read);
    struct webhook_secret secret;
    struct reason why;
    enum error error = webhook_secret_parse(copy, text_of(post, "secret"), &secret, &why);

    if (error == OK && text_of(post, "secret_header")[0] != '\0' &&
        !is_one_line(buffer_view(&secret.text))) {
        error = fail(&why, ERROR_INVALID, "secret %s must be one line to be sent in a header",
                     text_of(post, "secret"));
    }
    if (error != OK || send_signed(post, &secret, &why) != OK) {
        give_up(post, &why);
    }
    webhook_secret_release(&secret);
}

static enum error send_to(struct post *post, struct bytes url, struct reason *why)
{
    buffer_append(&post->url, url);
    if (text_of(post, "secret")[0] != '\0') {
        return read_file(post, text_of(post, "secret"), WEBHOOK_SECRET_MAX, secret_cb, why);
    }
    return send_signed(post, NULL, why);
}

static void url_cb(struct file_read *read, struct file_copy *copy)
{
    struct post *post = container_of(read, struct post, read);
    const struct bytes url = buffer_view(&copy->text);
    enum error error = copy->error;
    struct buffer origin;

    buffer_init(&origin, WEBHOOK_URL_MAX);
    if (error == OK && (!is_one_line(url) || !webhook_url_origin(url, &origin))) {
        error = fail(&copy->why, ERROR_INVALID, "secret %s must be one line, an http or https URL",
                     text_of(post, "url_secret"));
    }
    buffer_release(&origin);
    if (error != OK || send_to(post, url, &copy->why) != OK) {
        give_up(post, &copy->why);
    }
}

static enum error try_here(struct errand *errand, struct reason *why)
{
    struct post *post = container_of(errand, struct post, errand);
    const char *url_name = text_of(post, "url_secret");

    return url_name[0] != '\0' ? read_file(post, url_name, WEBHOOK_URL_MAX, url_cb, why)
                               : send_to(post, json_member_bytes(post->question, "url"), why);
}

/* --- the errand ------------------------------------------------------------------------------- */

static json_t *share_question(struct errand *errand)
{
    return json_incref(container_of(errand, struct post, errand)->question);
}

json_t *post_answer(const struct post *post, const struct post_outcome *outcome)
{
    json_t *answer = errand_answer(post->errand.result, &outcome->why);

    json_object_set_new(answer, "status", json_integer(outcome->status));
    json_object_set_new(answer, "pause_ms", json_integer((json_int_t)outcome->pause_ms));
    if (outcome->is_complete) {
        json_object_set_new(answer, "body", errand_pack(outcome->body));
    }
    return answer;
}

static void end(struct errand *errand, const json_t *answer, const struct reason *why)
{
    struct post *post = container_of(errand, struct post, errand);
    struct post_outcome outcome = post->outcome;
    struct buffer body;

    buffer_init(&body, OUTBOUND_ANSWER_MAX);
    if (answer != NULL) {
        outcome.status = (unsigned)json_member_int(answer, "status", 0);
        outcome.pause_ms = (uint64_t)json_member_int(answer, "pause_ms", 0);
        outcome.result = result_of(outcome.status);
        outcome.is_complete = json_object_get(answer, "body") != NULL &&
                              errand_unpack(answer, "body", &body);
        outcome.body = buffer_view(&body);
    }
    if (errand->result != ERRAND_ANSWERED) {
        outcome.result = POST_FAILED;
        outcome.is_complete = false;
    }
    outcome.why = *why;
    post->turn = errand->turn;
    post_release(post);
    post->cb(post, &outcome);
    buffer_release(&body);
}

/* Takes the question. */
static enum error start(struct post *post, json_t *question, bool is_local, struct reason *why)
{
    static const struct errand_kind kind = {POST_ERRAND_PATH, try_here, share_question, end};
    enum error error;

    post->question = question;
    post->outcome = (struct post_outcome){.result = POST_FAILED};
    post->errand =
        (struct errand){.worker = post->worker,
                        .is_local = is_local,
                        .attempt_ms = (uint64_t)json_member_int(question, "timeout_ms", TIMEOUT_MS),
                        .turn = post->turn};
    buffer_init(&post->url, WEBHOOK_URL_MAX);
    buffer_init(&post->body, WEBHOOK_BODY_MAX);
    error = errand_start(&post->errand, &kind, why);
    if (error != OK) {
        post_release(post);
    }
    return error;
}

json_t *post_check_of_webhook(const struct webhook_record *webhook)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:i}", "url", json_of_text_or_null(webhook->url),
                     "url_secret", json_of_text_or_null(webhook->url_secret), "secret",
                     json_of_text_or_null(webhook->secret), "secret_header",
                     json_of_text_or_null(webhook->secret_header), "timeout_ms", CHECK_MS);
}

json_t *post_check_of_gate(const struct webhook_settings *settings)
{
    return json_pack("{s:s, s:s, s:i}", "url", settings->url, "secret", settings->secret,
                     "timeout_ms", CHECK_MS);
}

enum error post_start(struct post *post, struct catalog_txn *txn,
                      const struct webhook_record *webhook, const struct event *event,
                      struct reason *why)
{
    const char *content_type;
    struct buffer body;
    json_t *question;

    buffer_init(&body, WEBHOOK_BODY_MAX);
    content_type = write_body(post, txn, webhook, event, &body);
    if (content_type == NULL) {
        buffer_release(&body);
        return fail(why, ERROR_UNSUPPORTED, "the format %s has nothing for %s",
                    webhook_format_names[webhook->format], event->type);
    }
    question = post_check_of_webhook(webhook);
    json_object_update_new(
        question, json_pack("{s:s, s:s, s:o, s:i}", "id", event->id, "content_type", content_type,
                            "body", errand_pack(buffer_view(&body)), "timeout_ms", TIMEOUT_MS));
    buffer_release(&body);
    return start(post, question, false, why);
}

enum error post_start_gate(struct post *post, const struct webhook_settings *settings,
                           const char *id, json_t *document, const char *callback,
                           struct reason *why)
{
    json_t *question = post_check_of_gate(settings);

    json_object_update_new(question,
                           json_pack("{s:s, s:s, s:O, s:s*, s:I}", "id", id, "content_type",
                                     "application/json", "document", document, "callback", callback,
                                     "timeout_ms", (json_int_t)settings->timeout_ms));
    return start(post, question, false, why);
}

enum error post_serve(struct post *post, json_t *question, struct reason *why)
{
    return start(post, json_incref(question), true, why);
}
