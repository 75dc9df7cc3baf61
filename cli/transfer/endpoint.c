#include "cli/transfer/endpoint.h"

#include "base/clock.h"
#include "base/memory.h"
#include "cli/failover.h"
#include "cli/own_keys.h"
#include "cli/proxy.h"
#include "cli/report.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/reply.h"
#include "node/core/peers/retry.h"
#include "node/core/peers/retry_after.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr size_t ERROR_LIMIT = 64 * 1024;
constexpr int CONNECT_MS = 10000;
constexpr int SILENCE_S = 60; /* Longest time without a byte of an answer. */
constexpr int SLOW_S = 900;   /* The cluster may store 20 GB before it answers. */
constexpr unsigned TRIES_MAX = 6;
constexpr unsigned LIMITED_MAX = 30;
constexpr unsigned FIRST_WAIT_MS = 500;
constexpr uint64_t WAIT_MAX_MS = 15 * 60 * 1000;
constexpr unsigned SAID_MS = 3000; /* Longer waits are announced. */
#define WHO  "the cluster"
#define HINT "--user and --password-file, or run caisson login"

struct endpoint {
    struct reader *reader;
    char *user, *password, *ca_file; /* NULL: none. */
    struct admin_route *admin;
};

static char *copy(const char *text)
{
    return text != NULL ? memory_string(text) : NULL;
}

enum error endpoint_open(const struct cli_client *client, struct endpoint **out, struct reason *why)
{
    struct endpoint *endpoint = memory_zero(sizeof *endpoint);
    char url[CLI_SERVER_MAX];
    struct own_key key;
    enum error error;

    endpoint->admin = client->admin;
    endpoint->ca_file = copy(client->ca_file);
    snprintf(url, sizeof url, "%s", client->server);
    if (client->user == NULL && own_key_find_at(client->server, &key)) {
        endpoint->user = copy(key.user);
        endpoint->password = copy(key.password);
        own_key_release(&key);
        if (!cli_failover_target(client->server, url)) {
            endpoint_close(endpoint);
            return fail(why, ERROR_UNAVAILABLE, CLI_UNPROVEN, url);
        }
    } else {
        endpoint->user = copy(client->user);
        endpoint->password = cli_client_password(client);
    }
    error = endpoint->password == NULL
                ? fail(why, ERROR_INVALID, "the password cannot be read")
                : reader_open(&(struct reader_options){.url = url,
                                                       .user = endpoint->user,
                                                       .password = endpoint->password,
                                                       .admin = endpoint->admin,
                                                       .ca_file = endpoint->ca_file,
                                                       .is_caisson = true,
                                                       .who = WHO,
                                                       .hint = HINT,
                                                       .note = cli_note},
                              &endpoint->reader, why);
    if (error != OK) {
        endpoint_close(endpoint);
        return error;
    }
    *out = endpoint;
    return OK;
}

void endpoint_close(struct endpoint *endpoint)
{
    if (endpoint == NULL) {
        return;
    }
    reader_close(endpoint->reader);
    if (endpoint->password != NULL) {
        memory_wipe(endpoint->password, strlen(endpoint->password));
    }
    free(endpoint->user);
    free(endpoint->password);
    free(endpoint->ca_file);
    free(endpoint);
}

struct reader *endpoint_reader(const struct endpoint *endpoint)
{
    return endpoint->reader;
}

/* --- connections ------------------------------------------------------------------------------ */

struct blocking *endpoint_take(struct endpoint *endpoint, const char *path, bool is_slow)
{
    const char *server = reader_url(endpoint->reader);
    struct blocking_request request = {
        .user = endpoint->user,
        .password = endpoint->password,
        .admin = endpoint->admin,
        .agent = BLOCKING_AGENT,
        .ca_file = endpoint->ca_file,
        .is_http_1 = true,
        .redirects = is_slow                             ? REDIRECTS_NONE
                     : strncmp(server, "https:", 6) == 0 ? REDIRECTS_TO_HTTPS
                                                         : REDIRECTS_ALL,
        .connect_ms = CONNECT_MS,
        .silence_s = is_slow ? SLOW_S : SILENCE_S,
    };
    struct blocking *http = blocking_new_sharing();
    struct buffer url;

    buffer_init(&url, LOCATION_MAX);
    buffer_print(&url, "%s%s", path[0] == '/' ? server : "", path);
    request.url = buffer_string(&url);
    blocking_begin(http, &request);
    buffer_release(&url);
    return http;
}

/* An import runs for hours and unattended, so it outwaits a rate limit that cli/retry.h would
 * report. */
bool endpoint_pause(const struct blocking *http, unsigned *tries)
{
    uint64_t wait_ms = (uint64_t)FIRST_WAIT_MS << (*tries < 8 ? *tries : 8);

    (void)retry_after_read(bytes_of_string(blocking_answer_header(http, "Retry-After", 0)),
                           clock_wall_ms(), &wait_ms);
    if (++*tries >= (http->status == 429 ? LIMITED_MAX : TRIES_MAX) || wait_ms > WAIT_MAX_MS) {
        return false;
    }
    if (wait_ms > SAID_MS) {
        cli_note(WHO " %s; retrying in %" PRIu64 " s",
                 http->status == 429 ? "is rate limiting requests (429)"
                 : http->status >= 400
                     ? CLI_PATH("responded with status %ld", http->status)
                     : CLI_PATH("%s: %s", blocking_symptom(http), blocking_error(http)),
                 (wait_ms + 999) / 1000);
    }
    uv_sleep((unsigned)wait_ms);
    return true;
}

/* --- one request ------------------------------------------------------------------------------ */

struct sending {
    struct source_stream *stream;
    enum error error;
    struct reason why;
};

static size_t read_cb(char *data, size_t one, size_t n, void *arg)
{
    struct sending *sending = arg;
    size_t got = 0;

    sending->error = sending->stream->read(sending->stream, data, one * n, &got, &sending->why);
    return sending->error == OK ? got : CURL_READFUNC_ABORT;
}

static bool is_change(const struct endpoint_ask *ask)
{
    return strcmp(ask->method, "GET") != 0 && strcmp(ask->method, "HEAD") != 0;
}

static void set_ask(struct blocking *http, const struct endpoint_ask *ask, struct sending *sending)
{
    blocking_header(http, "Expect:");
    curl_easy_setopt(http->easy, CURLOPT_TIMEOUT, (long)ask->timeout_s);
    for (size_t i = 0; i < 4 && ask->headers[i] != NULL; i++) {
        blocking_header(http, "%s", ask->headers[i]);
    }
    if (ask->stream != NULL) {
        curl_easy_setopt(http->easy, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(http->easy, CURLOPT_UPLOAD_BUFFERSIZE, 512L * 1024);
        curl_easy_setopt(http->easy, CURLOPT_READFUNCTION, read_cb);
        curl_easy_setopt(http->easy, CURLOPT_READDATA, sending);
        curl_easy_setopt(http->easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)ask->size);
    }
    blocking_method(http, ask->method, is_change(ask) && ask->stream == NULL ? &ask->body : NULL);
}

/* Parse the header Range: "0-99" means that the upload has 100 bytes. */
static uint64_t read_range(const char *range)
{
    const char *dash = strchr(range, '-');
    uint64_t last;

    return dash != NULL && bytes_to_uint(bytes_of_string(dash + 1), &last) == OK && last > 0
               ? last + 1
               : 0;
}

/* Read the headers one by one: libcurl's result is valid only until the next call. */
static void read_headers(const struct blocking *http, struct endpoint_answer *answer)
{
    char *url = blocking_answer_url(http);
    struct bytes location;

    if (digest_parse(bytes_of_string(blocking_answer_header(http, "Docker-Content-Digest", 0)),
                     &answer->digest) != OK) {
        answer->digest = (struct digest){};
    }
    answer->range = read_range(blocking_answer_header(http, "Range", 0));
    location = bytes_of_string(blocking_answer_header(http, "Location", 0));
    /* An upload's URL. It is on this host, even if the node calls itself by another name. */
    if (location.size > 0 && location_page(url, location, &answer->location, NULL) != OK) {
        buffer_clear(&answer->location);
    }
    free(url);
}

static enum error perform(struct endpoint *endpoint, struct blocking *http,
                          const struct endpoint_ask *ask, struct endpoint_answer *answer,
                          struct reason *why)
{
    struct sending sending = {.stream = ask->stream};
    bool is_answered;

    endpoint_answer_release(answer);
    buffer_init(&answer->body, ask->limit > 0 ? ask->limit : ERROR_LIMIT);
    buffer_init(&answer->location, LOCATION_MAX);
    set_ask(http, ask, &sending);
    is_answered = blocking_run(http, &answer->body);
    answer->status = http->status;
    if (sending.error != OK) {
        return fail(why, sending.error, "%s", sending.why.text);
    }
    if (buffer_status(&answer->body) != OK && answer->status < 300) {
        return fail(why, ERROR_TOO_LARGE, WHO " responded with more than %zu bytes",
                    ask->limit > 0 ? ask->limit : ERROR_LIMIT);
    }
    /* A refusal may arrive before everything was sent, and its body may exceed the limit. */
    if (!is_answered && answer->status < 400) {
        char hint[CLI_PROXY_HINT_MAX];

        cli_proxy_hint(reader_url(endpoint->reader), hint);
        return fail(why, ERROR_UNAVAILABLE, WHO " %s: %s%s", blocking_symptom(http),
                    blocking_error(http), hint);
    }
    read_headers(http, answer);
    return OK;
}

void endpoint_answer_release(struct endpoint_answer *answer)
{
    buffer_release(&answer->body);
    buffer_release(&answer->location);
    *answer = (struct endpoint_answer){};
}

/* True if the same request may succeed later. */
static bool is_trouble(const struct endpoint_ask *ask, enum error error, long status)
{
    if (ask->stream != NULL) {
        return false;
    }
    return error == ERROR_UNAVAILABLE || (error == OK && retry_status_may_pass((unsigned)status) &&
                                          !(status == 503 && ask->is_hasty));
}

enum error endpoint_ask(struct endpoint *endpoint, const struct endpoint_ask *ask,
                        struct endpoint_answer *answer, struct reason *why)
{
    bool is_again = true;
    unsigned tries = 0;
    enum error error = OK;

    *answer = (struct endpoint_answer){};
    while (is_again) {
        struct blocking *http = endpoint_take(endpoint, ask->path, is_change(ask));

        error = perform(endpoint, http, ask, answer, why);
        is_again = is_trouble(ask, error, answer->status) && endpoint_pause(http, &tries);
        blocking_free(http);
    }
    return error == OK && (answer->status >= 500 || retry_status_may_pass((unsigned)answer->status))
               ? endpoint_refused(endpoint, answer, "the request", why)
               : error;
}

enum error endpoint_refused(const struct endpoint *endpoint, const struct endpoint_answer *answer,
                            const char *what, struct reason *why)
{
    char text[REPLY_LINE_MAX];
    enum error error = answer->status == 401                             ? ERROR_UNAUTHORIZED
                       : answer->status == 403                           ? ERROR_DENIED
                       : answer->status == 404                           ? ERROR_NOT_FOUND
                       : answer->status == 412 || answer->status == 409  ? ERROR_CONFLICT
                       : answer->status == 507                           ? ERROR_FULL
                       : retry_status_may_pass((unsigned)answer->status) ? ERROR_UNAVAILABLE
                                                                         : ERROR_INVALID;

    reply_line(buffer_view(&answer->body), text);
    return fail(why, error, WHO " refuses %s (%ld)%s%s%s", what, answer->status,
                text[0] != '\0' ? ": " : "", text,
                error == ERROR_UNAUTHORIZED && endpoint->user == NULL ? "; give " HINT : "");
}
