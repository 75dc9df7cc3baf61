#include "cli/kubernetes/api.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "cli/retry.h"
#include "node/core/peers/blocking.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount"
constexpr size_t TOKEN_MAX = 16 << 10;
constexpr size_t URL_MAX = 16 << 10;
constexpr size_t ANSWER_MAX = 64 << 20;
constexpr size_t VALUES_MAX = 4 << 20;

constexpr int CONNECT_MS = 3000;
constexpr int SILENCE_S = 10;
constexpr int TIMEOUT_MS = 120000;

struct kubernetes {
    struct blocking *http;
    char server[300]; /* "https://10.96.0.1:443" */
    char namespace[64];
};

bool kubernetes_is_name(const char *name)
{
    size_t size = strlen(name);

    return size > 0 && size <= KUBERNETES_NAME_MAX && name[0] != '.' && name[0] != '-' &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") == size;
}

/* Read the first line of one of the account's files; the caller releases text in any case. */
static enum error read_account(const char *name, size_t limit, struct buffer *text,
                               struct bytes *line, struct reason *why)
{
    enum error error = durable_read(ACCOUNT, name, limit, text, why);

    if (error == ERROR_NOT_FOUND) {
        return fail(why, error,
                    ACCOUNT "/%s is missing: mount the token of the pod's service account", name);
    }
    *line = buffer_view(text);
    return error == OK ? plain_text_line(line, why) : error;
}

static enum error find_server(struct kubernetes *api, struct reason *why)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");
    bool is_v6 = host != NULL && strchr(host, ':') != NULL;

    if (host == NULL || port == NULL || host[0] == '\0' || port[0] == '\0') {
        return fail(why, ERROR_NOT_FOUND,
                    "not running in a Kubernetes pod: KUBERNETES_SERVICE_HOST and "
                    "KUBERNETES_SERVICE_PORT are not set");
    }
    if (snprintf(api->server, sizeof api->server, "https://%s%s%s:%s", is_v6 ? "[" : "", host,
                 is_v6 ? "]" : "", port) >= (int)sizeof api->server) {
        return fail(why, ERROR_INVALID, "KUBERNETES_SERVICE_HOST is too long");
    }
    return OK;
}

static enum error find_namespace(struct kubernetes *api, struct reason *why)
{
    struct buffer text;
    struct bytes line;
    enum error error = read_account("namespace", sizeof api->namespace, &text, &line, why);

    if (error == OK) {
        snprintf(api->namespace, sizeof api->namespace, BYTES_FMT, BYTES_ARG(line));
    }
    buffer_release(&text);
    return error;
}

enum error kubernetes_open(struct kubernetes **out, struct reason *why)
{
    struct kubernetes api = {.http = NULL};
    enum error error = find_server(&api, why);

    if (error == OK) {
        error = find_namespace(&api, why);
    }
    if (error == OK) {
        api.http = blocking_new();
        *out = memory_copy(&api, sizeof api);
    }
    return error;
}

void kubernetes_close(struct kubernetes *api)
{
    if (api != NULL) {
        blocking_free(api->http);
        free(api);
    }
}

const char *kubernetes_namespace(const struct kubernetes *api)
{
    return api->namespace;
}

/* The token is read for each request, because the kubelet replaces it before it expires. */
static enum error add_token(struct kubernetes *api, struct reason *why)
{
    struct buffer text;
    struct bytes token;
    enum error error = read_account("token", TOKEN_MAX, &text, &token, why);

    if (error == OK) {
        blocking_header(api->http, "Authorization: Bearer " BYTES_FMT, BYTES_ARG(token));
    }
    secret_release(&text);
    return error == ERROR_NOT_FOUND ? ERROR_DENIED : error; /* It says nothing about the object. */
}

static enum error begin(struct kubernetes *api, const char *path, const char *query,
                        struct reason *why)
{
    struct blocking_request request = {
        .agent = BLOCKING_AGENT,
        .ca_file = ACCOUNT "/ca.crt",
        .is_direct = true,
        .connect_ms = CONNECT_MS,
        .silence_s = SILENCE_S,
        .timeout_ms = TIMEOUT_MS,
    };
    struct buffer url;
    enum error error;

    PRE(path[0] == '/');
    buffer_init(&url, URL_MAX);
    buffer_print(&url, "%s%s%s", api->server, path, query);
    error = buffer_status(&url);
    if (error == OK) {
        request.url = buffer_string(&url);
        blocking_begin(api->http, &request);
        blocking_header(api->http, "Accept: application/json");
    }
    buffer_release(&url);
    return error == OK ? add_token(api, why)
                       : fail(why, error, "a request to Kubernetes is too long");
}

/* Only the API server's own word counts as "not found": a proxy before it may answer 404, too. */
static enum error refused(long status, const json_t *answer, struct reason *why)
{
    const char *message = json_member_string(answer, "message");
    enum error error = ERROR_UNAVAILABLE;

    if (status == 404 && bytes_equal_string(json_member_bytes(answer, "reason"), "NotFound")) {
        error = ERROR_NOT_FOUND;
    } else if (status == 401 || status == 403) {
        error = ERROR_DENIED;
    } else if (status == 409) {
        error = ERROR_CONFLICT;
    } else if (status == 400 || status == 422) {
        error = ERROR_INVALID;
    }
    return fail(why, error, "Kubernetes responded with status %ld: %s", status,
                message != NULL ? message : "no reason given");
}

/* Returns ERROR_BUSY, after a pause, if retry is not NULL and allows another attempt. */
static enum error run(struct kubernetes *api, struct retry *retry, json_t **out, struct reason *why)
{
    struct blocking *http = api->http;
    json_t *answer = NULL;
    struct buffer text;
    enum error error;

    buffer_init(&text, ANSWER_MAX);
    (void)blocking_run(http, &text);
    if (retry != NULL && cli_awaits_retry(retry, "Kubernetes", http, buffer_view(&text))) {
        error = ERROR_BUSY;
    } else if (http->code != CURLE_OK) {
        error = buffer_status(&text) != OK
                    ? fail(why, ERROR_TOO_LARGE,
                           "a response from Kubernetes is larger than %zu MiB", ANSWER_MAX >> 20)
                    : fail(why, ERROR_UNAVAILABLE, "Kubernetes at %s %s: %s", api->server,
                           blocking_symptom(http), blocking_error(http));
    } else {
        /* The parser's sentence could quote a secret. */
        error = json_parse_foreign(buffer_view(&text), ANSWER_MAX, VALUES_MAX, &answer, NULL);
        if (http->status != 200 && http->status != 201) {
            error = refused(http->status, answer, why);
        } else if (error != OK) {
            error = fail(why, ERROR_UNAVAILABLE, "the response from %s cannot be read as JSON: %s",
                         api->server, error_text(error));
        }
    }
    buffer_release(&text);
    if (error == OK && out != NULL) {
        *out = json_incref(answer);
    }
    json_decref(answer);
    return error;
}

enum error kubernetes_get(struct kubernetes *api, const char *path, uint64_t retry_ms, json_t **out,
                          struct reason *why)
{
    struct retry retry = retry_within(retry_ms);
    enum error error;

    do {
        error = begin(api, path, "", why);
        error = error == OK ? run(api, &retry, out, why) : error;
    } while (error == ERROR_BUSY);
    return error;
}

enum error kubernetes_apply(struct kubernetes *api, const char *path, const json_t *object,
                            struct reason *why)
{
    struct buffer text;
    struct bytes body;
    enum error error = begin(api, path, "?fieldManager=caisson&force=true", why);

    buffer_init(&text, ANSWER_MAX);
    json_write(&text, object);
    body = buffer_view(&text);
    if (error == OK) {
        blocking_method(api->http, "PATCH", &body);
        blocking_header(api->http, "Content-Type: application/apply-patch+yaml");
        error = run(api, NULL, NULL, why);
    }
    secret_release(&text);
    return error;
}
