#include "cli/drill/http.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/drill/drill.h"
#include "cli/drill/nodes.h"
#include "node/core/peers/blocking.h"

#include <stdio.h>

uint64_t drill_now_us(const struct drill_setup *setup)
{
    return (clock_monotonic_ns() - setup->start_ns) / 1000;
}

void drill_http_open(struct drill_http *http, const struct drill_setup *setup)
{
    *http = (struct drill_http){.setup = setup, .blocking = blocking_new()};
    buffer_init(&http->body, CLI_REPLY_MAX);
}

void drill_http_close(struct drill_http *http)
{
    blocking_free(http->blocking);
    buffer_release(&http->body);
}

static void begin(const struct drill_http *http, const struct drill_call *call)
{
    const struct drill_setup *setup = http->setup;
    bool has_body = strcmp(call->method, "PUT") == 0 || strcmp(call->method, "POST") == 0;
    char url[1024];
    const struct blocking_request request = {
        .url = url,
        .user = setup->user,
        .password = setup->password,
        .agent = "caisson-drill/" CAISSON_VERSION,
        .ca_file = setup->ca_file,
        .connect_ms = call->timeout_ms < 1000 ? call->timeout_ms : 1000,
        .timeout_ms = call->timeout_ms,
    };

    snprintf(url, sizeof url, "%s%s",
             call->node == DRILL_BALANCER ? setup->balancer : setup->nodes[call->node].url,
             call->path);
    blocking_begin(http->blocking, &request);
    blocking_method(http->blocking, call->method, has_body ? &call->body : NULL);
    blocking_header(http->blocking, "Expect:");
    if (call->content_type != NULL) {
        blocking_header(http->blocking, "Content-Type: %s", call->content_type);
    }
    if (call->if_match != NULL) {
        blocking_header(http->blocking, "If-Match: \"%s\"", call->if_match);
    }
}

/* Keep the code of an OCI error response, for the record. */
static void keep_error(struct drill_http *http, long status)
{
    json_t *body = NULL;
    const char *code = NULL;

    if (json_parse(buffer_view(&http->body), CLI_REPLY_MAX, &body, NULL) == OK) {
        code = json_member_string(json_array_get(json_object_get(body, "errors"), 0), "code");
    }
    snprintf(http->error, sizeof http->error, "%ld %s", status, code == NULL ? "" : code);
    json_decref(body);
}

long drill_http_call(struct drill_http *http, const struct drill_call *call)
{
    struct blocking *blocking = http->blocking;

    PRE((call->node < drill_count_nodes(http->setup) || call->node == DRILL_BALANCER) &&
        call->path[0] == '/');
    begin(http, call);
    buffer_clear(&http->body);
    http->error[0] = '\0';
    if (!blocking_run(blocking, &http->body)) {
        snprintf(http->error, sizeof http->error, "%s",
                 blocking->code == CURLE_OPERATION_TIMEDOUT ? "no answer in time"
                 : blocking->code == CURLE_COULDNT_CONNECT  ? "connection refused"
                                                            : curl_easy_strerror(blocking->code));
        return 0;
    }
    if (blocking->status >= 400) {
        keep_error(http, blocking->status);
    }
    return blocking->status;
}

const char *drill_http_reason(const struct drill_http *http, struct reason *out)
{
    json_t *body = NULL;
    const char *message = NULL;

    if (json_parse(buffer_view(&http->body), CLI_REPLY_MAX, &body, NULL) == OK) {
        message = json_member_string(json_array_get(json_object_get(body, "errors"), 0), "message");
    }
    if (message != NULL) {
        reason_set(out, "%s (%s)", message, http->error);
    } else {
        reason_set(out, "%s", http->error);
    }
    json_decref(body);
    return out->text;
}

json_t *drill_http_json(struct drill_http *http, unsigned node, const char *path,
                        uint64_t timeout_ms)
{
    const struct drill_call call = {
        .method = "GET", .node = node, .path = path, .timeout_ms = timeout_ms};
    json_t *body = NULL;

    if (drill_http_call(http, &call) != 200 ||
        json_parse(buffer_view(&http->body), CLI_REPLY_MAX, &body, NULL) != OK) {
        return NULL;
    }
    return body;
}

bool drill_http_delete(struct drill_http *http, const char *path, unsigned *node)
{
    const struct drill_setup *setup = http->setup;

    for (size_t tries = 0; tries < setup->n_nodes; tries++) {
        const struct drill_call call = {
            .method = "DELETE", .node = *node, .path = path, .timeout_ms = setup->timeout_ms};
        long status = drill_http_call(http, &call);

        if (status == 202 || status == 204 || status == 404) {
            return true;
        }
        *node = (*node + 1) % (unsigned)setup->n_nodes;
    }
    return false;
}

bool drill_http_delete_manifest(struct drill_http *http, const char *repository,
                                const struct digest *digest, unsigned *node)
{
    char path[512], text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    snprintf(path, sizeof path, "/v2/%s/manifests/%s", repository, text);
    return drill_http_delete(http, path, node);
}
