#include "node/events/post.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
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
#include "store/catalog/events/webhooks.h"
#include "store/catalog/members.h"

#include <stdio.h>
#include <stdlib.h>

#define TIMEOUT_MS 10000u

static void post_release(struct post *post)
{
    secret_release(&post->url);
    buffer_release(&post->body);
    free(post->id);
    free(post->url_name);
    free(post->secret_name);
    free(post->secret_header);
}

void post_cancel(struct post *post)
{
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
    char text[64];

    if (error == OK) {
        outbound_status_explain(request, why, &outcome.why);
    } else if (error == ERROR_TOO_LARGE || outcome.result == POST_REFUSED) {
        outbound_status_explain(request, &(struct reason){""}, &outcome.why);
    }
    if (!outbound_header(request, "Retry-After", text, sizeof text) ||
        !retry_after_read(bytes_of_string(text), agreed_time_ms(post->worker), &outcome.pause_ms)) {
        outcome.pause_ms = 0;
    }
    post_release(post);
    post->cb(post, &outcome);
}

/* --- the request ------------------------------------------------------------------------------ */

/* Returns the content type, or NULL. Without `registry`, the cluster goes by this node's address.
 */
static const char *write_body(struct post *post, struct catalog_txn *txn,
                              const struct webhook_record *webhook, const struct event *event)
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
    return webhook_body(webhook->format, event, &origin, &post->body);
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

/* secret: NULL for none. */
static void send_signed(struct post *post, const struct webhook_secret *secret)
{
    static const char *const wanted[] = {"Retry-After", NULL};
    const struct bytes body = buffer_view(&post->body);
    char lines[6][WEBHOOK_HEADER_MAX] = {""};
    const char *headers[8] = {"Expect:"};
    const struct outbound_message message = {.url = buffer_string(&post->url),
                                             .headers = headers,
                                             .body = &body,
                                             .wanted = wanted,
                                             .answer_max = OUTBOUND_ANSWER_MAX,
                                             .timeout_ms = TIMEOUT_MS,
                                             .keeps_connection = true};

    webhook_headers(secret, post->id, agreed_time_ms(post->worker) / 1000, body, lines);
    snprintf(lines[3], sizeof lines[3], "Content-Type: %s", post->content_type);
    if (secret != NULL) {
        webhook_body_signature(secret, body, lines[4]);
    }
    if (secret != NULL && post->secret_header[0] != '\0') {
        snprintf(lines[5], sizeof lines[5], "%s: %s", post->secret_header,
                 buffer_string(&secret->text));
    }
    for (size_t i = 0, n = 1; i < sizeof lines / sizeof lines[0]; i++) {
        if (lines[i][0] != '\0') {
            headers[n++] = lines[i];
        }
    }
    outbound_send(post->outbound, &post->request, &message, answered_cb);
    memory_wipe(lines, sizeof lines);
}

/* --- the files -------------------------------------------------------------------------------- */

static void give_up(struct post *post, const struct reason *why)
{
    post_release(post);
    post->cb(post, &(struct post_outcome){.result = POST_FAILED, .why = *why});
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
    enum error error = webhook_secret_parse(copy, post->secret_name, &secret, &why);

    if (error == OK && post->secret_header[0] != '\0' && !is_one_line(buffer_view(&secret.text))) {
        error = fail(&why, ERROR_INVALID, "secret %s must be one line to be sent in a header",
                     post->secret_name);
    }
    if (error == OK) {
        send_signed(post, &secret);
    } else {
        give_up(post, &why);
    }
    webhook_secret_release(&secret);
}

static enum error send_to(struct post *post, struct bytes url, struct reason *why)
{
    buffer_append(&post->url, url);
    if (post->secret_name[0] != '\0') {
        return read_file(post, post->secret_name, WEBHOOK_SECRET_MAX, secret_cb, why);
    }
    send_signed(post, NULL);
    return OK;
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
                     post->url_name);
    }
    buffer_release(&origin);
    if (error != OK || send_to(post, url, &copy->why) != OK) {
        give_up(post, &copy->why);
    }
}

enum error post_start(struct post *post, struct catalog_txn *txn,
                      const struct webhook_record *webhook, const struct event *event,
                      struct reason *why)
{
    enum error error;

    buffer_init(&post->url, WEBHOOK_URL_MAX);
    buffer_init(&post->body, WEBHOOK_BODY_MAX);
    post->content_type = write_body(post, txn, webhook, event);
    if (post->content_type == NULL) {
        buffer_release(&post->body);
        return fail(why, ERROR_UNSUPPORTED, "the format %s has nothing for %s",
                    webhook_format_names[webhook->format], event->type);
    }
    post->id = memory_string(event->id);
    post->url_name = bytes_to_string(webhook->url_secret);
    post->secret_name = bytes_to_string(webhook->secret);
    post->secret_header = bytes_to_string(webhook->secret_header);
    error = post->url_name[0] != '\0'
                ? read_file(post, post->url_name, WEBHOOK_URL_MAX, url_cb, why)
                : send_to(post, webhook->url, why);
    if (error != OK) {
        post_release(post);
        return ERROR_UNAVAILABLE;
    }
    return OK;
}
