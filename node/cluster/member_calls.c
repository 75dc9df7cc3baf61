#include "node/cluster/member_calls.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/tls/tls.h"
#include "node/cluster/join.h"
#include "node/core/peers/blocking.h"
#include "node/core/secret_file.h"
#include "store/catalog/members.h"

#include <limits.h>
#include <stdio.h>

constexpr unsigned ANSWER_MAX = 128 * 1024;

struct transfer {
    struct blocking *http;
    struct tls_expected expected;
    struct buffer text;
};

static size_t write_cb(char *data, size_t size, size_t n, void *text)
{
    buffer_append(text, bytes_of(data, size * n));
    return buffer_status(text) == OK ? size * n : 0;
}

static void present_certificate(CURL *easy, const char *directory)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/tls/node.crt", directory);
    curl_easy_setopt(easy, CURLOPT_SSLCERT, path);
    snprintf(path, sizeof path, "%s/tls/node.key", directory);
    curl_easy_setopt(easy, CURLOPT_SSLKEY, path);
}

static void begin(struct transfer *transfer, const struct member_request *request,
                  const struct member_call *call)
{
    struct curl_blob cas = {(void *)(uintptr_t)request->cas.data, request->cas.size,
                            CURL_BLOB_COPY};
    struct blocking *http = blocking_new();
    char url[256];

    *transfer = (struct transfer){.http = http, .expected.node = call->id};
    snprintf(transfer->expected.cluster, sizeof transfer->expected.cluster, "%s", request->cluster);
    buffer_init(&transfer->text, ANSWER_MAX);
    snprintf(url, sizeof url, "https://%s%s", call->address, request->path);
    blocking_begin(http, &(struct blocking_request){.url = url,
                                                    .is_direct = true,
                                                    .is_http_1 = true,
                                                    .connect_ms = request->timeout_ms,
                                                    .timeout_ms = request->timeout_ms});
    if (request->body.size > 0) {
        blocking_method(http, "POST", &request->body);
        blocking_header(http, "Content-Type: application/json");
    }
    join_trust_only_members(http, &transfer->expected);
    curl_easy_setopt(http->easy, CURLOPT_CAINFO_BLOB, &cas);
    if (request->directory != NULL) {
        present_certificate(http->easy, request->directory);
    }
    curl_easy_setopt(http->easy, CURLOPT_WRITEFUNCTION, write_cb);
    curl_easy_setopt(http->easy, CURLOPT_WRITEDATA, &transfer->text);
}

static void end(struct transfer *transfer, struct member_call *call)
{
    struct blocking *http = transfer->http;
    json_t *body = NULL;

    call->status = http->status;
    call->is_foreign = http->code == CURLE_PEER_FAILED_VERIFICATION;
    if (http->code != CURLE_OK) {
        reason_set(&call->why, "%s", blocking_error(http));
    } else if (json_parse(buffer_view(&transfer->text), ANSWER_MAX, &body, NULL) == OK &&
               http->status == 200) {
        call->answer = json_incref(body);
    } else {
        const json_t *first = json_array_get(json_object_get(body, "errors"), 0);

        reason_set(&call->why, "it answered %ld " BYTES_FMT, http->status,
                   BYTES_ARG(json_member_bytes(first, "message")));
    }
    json_decref(body);
    secret_release(&transfer->text);
    blocking_free(http);
}

void member_calls_run(const struct member_request *request, struct member_call *calls, size_t n)
{
    struct transfer transfers[MEMBERS_MAX];
    struct blocking *all[MEMBERS_MAX];

    PRE(n <= MEMBERS_MAX);
    member_calls_release(calls, n);
    for (size_t i = 0; i < n; i++) {
        begin(&transfers[i], request, &calls[i]);
        all[i] = transfers[i].http;
    }
    blocking_run_all(all, n);
    for (size_t i = 0; i < n; i++) {
        end(&transfers[i], &calls[i]);
    }
}

void member_calls_release(struct member_call *calls, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        json_decref(calls[i].answer);
        calls[i].answer = NULL;
    }
}
