#include "node/core/peers/blocking.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/memory.h"
#include "node/core/host.h"
#include "node/core/peers/node_name.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REDIRECTS_MAX   6L
#define CONNECTIONS_MAX 16L
#define POLL_MS         1000

struct blocking *blocking_new(void)
{
    struct blocking *http = memory_zero(sizeof *http);

    http->easy = curl_easy_init();
    http->multi = curl_multi_init();
    CHECK(http->easy != NULL && http->multi != NULL);
    curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_MAX);
    return http;
}

void blocking_free(struct blocking *http)
{
    if (http != NULL) {
        curl_easy_cleanup(http->easy);
        curl_multi_cleanup(http->multi);
        curl_slist_free_all(http->headers);
        curl_cas_release(&http->cas);
        free(http);
    }
}

bool blocking_is_local(const char *url)
{
    CURLU *parts = curl_url();
    char *text = NULL, address[300];
    bool is_local = false;

    CHECK(parts != NULL);
    if (curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_HOST, &text, 0) == CURLUE_OK) {
        struct host host;

        snprintf(address, sizeof address, "%s:0", text);
        is_local = (host_read(bytes_of_string(text), &host) && host_is_loopback(&host)) ||
                   address_is_wildcard(address);
    }
    curl_free(text);
    curl_url_cleanup(parts);
    return is_local;
}

/* The way to the server, and whom to trust there. */
static void set_route(struct blocking *http, const struct blocking_request *request)
{
    CURL *easy = http->easy;

    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    if (request->is_direct || blocking_is_local(request->url)) {
        curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    }
    if (request->redirects != REDIRECTS_NONE) {
        curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
        curl_easy_setopt(easy, CURLOPT_MAXREDIRS, REDIRECTS_MAX);
        curl_easy_setopt(easy, CURLOPT_REDIR_PROTOCOLS_STR,
                         request->redirects == REDIRECTS_TO_HTTPS ? "https" : "http,https");
    }
    curl_cas_use_files(&http->cas, easy, request->ca_file);
    if (request->trusts_anybody) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
}

void blocking_begin(struct blocking *http, const struct blocking_request *request)
{
    CURL *easy = http->easy;

    PRE(!request->trusts_anybody || request->user == NULL);
    curl_easy_reset(easy);
    curl_slist_free_all(http->headers);
    curl_cas_release(&http->cas);
    *http = (struct blocking){.easy = easy, .multi = http->multi};
    dial_init(&http->dial, easy,
              &(struct dial_options){.url = request->url,
                                     .connect_ms = request->connect_ms,
                                     .timeout_ms = request->timeout_ms,
                                     .patience_ms = request->patience_ms,
                                     .has_alternative = request->has_alternative});
    if (http->dial.node != NULL) {
        blocking_header(http, "%s", node_name_host_header(http->dial.node));
    }
    set_route(http, request);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, http->text);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, request->agent);
    if (request->silence_s > 0) {
        curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, (long)request->silence_s);
    }
    if (request->is_http_1) {
        curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    }
    if (request->user != NULL) {
        curl_easy_setopt(easy, CURLOPT_USERNAME, request->user);
        curl_easy_setopt(easy, CURLOPT_PASSWORD, request->password);
    }
}

void blocking_header(struct blocking *http, const char *format, ...)
{
    va_list args;
    char *line;
    int size;

    va_start(args, format);
    size = vsnprintf(NULL, 0, format, args);
    va_end(args);
    CHECK(size >= 0);
    line = memory_alloc((size_t)size + 1);
    va_start(args, format);
    vsnprintf(line, (size_t)size + 1, format, args);
    va_end(args);
    http->headers = curl_slist_append(http->headers, line);
    CHECK(http->headers != NULL);
    curl_easy_setopt(http->easy, CURLOPT_HTTPHEADER, http->headers);
    memory_wipe(line, (size_t)size); /* It may be a login. */
    free(line);
}

void blocking_method(struct blocking *http, const char *method, const struct bytes *body)
{
    if (body != NULL) {
        curl_easy_setopt(http->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body->size);
        /* With NULL, libcurl would read the body from standard input. */
        curl_easy_setopt(http->easy, CURLOPT_POSTFIELDS,
                         body->size > 0 ? (const char *)body->data : "");
    }
    if (strcmp(method, "HEAD") == 0) {
        curl_easy_setopt(http->easy, CURLOPT_NOBODY, 1L);
    } else if (body != NULL || strcmp(method, "GET") != 0) {
        curl_easy_setopt(http->easy, CURLOPT_CUSTOMREQUEST, method);
    }
}

static size_t collect_cb(char *data, size_t size, size_t n, void *answer)
{
    buffer_append(answer, bytes_of(data, size * n));
    return buffer_status(answer) == OK ? size * n : 0;
}

/* Returns how many of the requests have ended since the last call. */
static size_t collect_ends(CURLM *multi, struct blocking *const *all, size_t n)
{
    const CURLMsg *message;
    size_t n_ended = 0;
    int left;

    while ((message = curl_multi_info_read(multi, &left)) != NULL) {
        CURLcode code = message->data.result;
        size_t i = 0;

        while (i < n && all[i]->easy != message->easy_handle) {
            i++;
        }
        if (message->msg == CURLMSG_DONE && i < n && !dial_again(&all[i]->dial, code)) {
            all[i]->code = code;
            dial_end(&all[i]->dial);
            n_ended++;
        }
    }
    return n_ended;
}

void blocking_run_all(struct blocking *const *all, size_t n)
{
    struct list connecting;
    size_t n_left = n;
    int running;

    list_init(&connecting);
    for (size_t i = 0; i < n; i++) {
        all[i]->code = CURLE_FAILED_INIT; /* Until libcurl reports the end. */
        dial_start(&all[i]->dial, all[0]->multi, &connecting);
    }
    while (n_left > 0 && curl_multi_perform(all[0]->multi, &running) == CURLM_OK) {
        n_left -= collect_ends(all[0]->multi, all, n);
        dial_step(&connecting);
        if (n_left > 0 && curl_multi_poll(all[0]->multi, NULL, 0,
                                          list_is_empty(&connecting) ? POLL_MS : DIAL_STEP_MS,
                                          NULL) != CURLM_OK) {
            break;
        }
    }
    for (size_t i = 0; i < n; i++) {
        dial_end(&all[i]->dial);
        curl_easy_getinfo(all[i]->easy, CURLINFO_RESPONSE_CODE, &all[i]->status);
    }
}

bool blocking_run(struct blocking *http, struct buffer *answer)
{
    if (answer != NULL) {
        curl_easy_setopt(http->easy, CURLOPT_WRITEFUNCTION, collect_cb);
        curl_easy_setopt(http->easy, CURLOPT_WRITEDATA, answer);
    }
    blocking_run_all(&http, 1);
    return http->code == CURLE_OK;
}

const char *blocking_error(const struct blocking *http)
{
    const char *missing = curl_cas_failure(&http->cas, http->code);

    if (missing != NULL) {
        return missing;
    }
    return http->text[0] != '\0' ? http->text : curl_easy_strerror(http->code);
}

const char *blocking_symptom(const struct blocking *http)
{
    return http->code == CURLE_PEER_FAILED_VERIFICATION ? "has an untrusted certificate"
                                                        : "does not respond";
}

const char *blocking_answer_header(const struct blocking *http, const char *name, size_t i)
{
    struct curl_header *header;

    return curl_easy_header(http->easy, name, i, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? header->value
               : "";
}

char *blocking_answer_url(const struct blocking *http)
{
    const char *url = NULL;

    curl_easy_getinfo(http->easy, CURLINFO_EFFECTIVE_URL, &url);
    return node_name_own_url(http->dial.node, url != NULL ? url : "");
}
