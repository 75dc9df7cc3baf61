#include "node/core/peers/blocking.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/peers/environment_proxy.h"
#include "node/core/peers/node_name.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned REDIRECTS_MAX = 6;
constexpr long CONNECTIONS_MAX = 16;
constexpr unsigned SHARED_MAX = 32;
constexpr int POLL_MS = 1000;

/* Only one thread at a time may use a multi handle, so the process has one for each thread that was
 * sending at the same time. The one that was used last is used next. */
static pthread_mutex_t shared_lock = PTHREAD_MUTEX_INITIALIZER;
static CURLM *shared[SHARED_MAX];
static size_t n_shared;

static CURLM *new_multi(void)
{
    CURLM *multi = curl_multi_init();

    CHECK(multi != NULL);
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_MAX);
    return multi;
}

static CURLM *take_shared(void)
{
    CURLM *multi;

    CHECK(pthread_mutex_lock(&shared_lock) == 0);
    multi = n_shared > 0 ? shared[--n_shared] : new_multi();
    CHECK(pthread_mutex_unlock(&shared_lock) == 0);
    return multi;
}

static void give_shared(CURLM *multi)
{
    CHECK(pthread_mutex_lock(&shared_lock) == 0);
    if (n_shared < SHARED_MAX) {
        shared[n_shared++] = multi;
    } else {
        curl_multi_cleanup(multi);
    }
    CHECK(pthread_mutex_unlock(&shared_lock) == 0);
}

struct blocking *blocking_new_sharing(void)
{
    struct blocking *http = memory_zero(sizeof *http);

    http->easy = dial_new_handle();
    return http;
}

struct blocking *blocking_new(void)
{
    struct blocking *http = blocking_new_sharing();

    http->multi = new_multi();
    return http;
}

void blocking_free(struct blocking *http)
{
    if (http != NULL) {
        curl_easy_cleanup(http->easy);
        if (http->multi != NULL) {
            curl_multi_cleanup(http->multi);
        }
        curl_slist_free_all(http->headers);
        curl_cas_release(&http->cas);
        free(http);
    }
}

static void set_url(struct blocking *http, const char *url)
{
    struct dial_options options = http->options;

    options.url = url;
    options.proxy = http->is_direct ? NULL : environment_proxy(url, NULL);
    dial_init(&http->dial, http->easy, &options);
}

void blocking_begin(struct blocking *http, const struct blocking_request *request)
{
    CURL *easy = http->easy;

    PRE(!request->trusts_anybody || request->user == NULL);
    curl_easy_reset(easy);
    curl_slist_free_all(http->headers);
    curl_cas_release(&http->cas);
    *http = (struct blocking){.easy = easy,
                              .multi = http->multi,
                              .options = {.admin = request->admin,
                                          .connect_ms = request->connect_ms,
                                          .timeout_ms = request->timeout_ms,
                                          .patience_ms = request->patience_ms,
                                          .has_alternative = request->has_alternative,
                                          .sends_once = request->sends_once},
                              .redirects = request->redirects,
                              .is_direct = request->is_direct};
    set_url(http, request->url);
    curl_cas_use_files(&http->cas, easy, request->ca_file);
    if (request->trusts_anybody) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    curl_easy_setopt(easy, CURLOPT_CERTINFO, (long)request->wants_certificate);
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
        http->redirects = REDIRECTS_NONE;
    }
}

static size_t collect_cb(char *data, size_t size, size_t n, void *answer)
{
    buffer_append(answer, bytes_of(data, size * n));
    return buffer_status(answer) == OK ? size * n : 0;
}

void blocking_run_all(struct blocking *const *all, size_t n)
{
    CURLM *multi = n > 0 && all[0]->multi != NULL ? all[0]->multi : take_shared();
    struct list connecting;
    size_t n_left = n;
    struct dial *ended;
    int running;

    list_init(&connecting);
    for (size_t i = 0; i < n; i++) {
        dial_set_headers(&all[i]->dial, all[i]->headers);
        dial_start(&all[i]->dial, multi, &connecting);
    }
    while (n_left > 0 && curl_multi_perform(multi, &running) == CURLM_OK) {
        for (; (ended = dial_next_ended(multi)) != NULL; n_left--) {
            dial_end(ended);
        }
        dial_step(&connecting);
        if (n_left > 0 &&
            curl_multi_poll(multi, NULL, 0,
                            list_is_empty(&connecting) ? POLL_MS : (int)dial_step_ms(&connecting),
                            NULL) != CURLM_OK) {
            break;
        }
    }
    for (size_t i = 0; i < n; i++) {
        dial_end(&all[i]->dial);
        all[i]->code = all[i]->dial.code;
        curl_easy_getinfo(all[i]->easy, CURLINFO_RESPONSE_CODE, &all[i]->status);
    }
    if (n == 0 || all[0]->multi == NULL) {
        give_shared(multi);
    }
}

/* Returns true if the answer is a redirect that is allowed, and prepares the next request. */
static bool follow_redirect(struct blocking *http)
{
    struct url_place from, to;
    const char *location = NULL;
    char *url, *next;
    bool is_allowed;

    curl_easy_getinfo(http->easy, CURLINFO_REDIRECT_URL, &location);
    if (http->code != CURLE_OK || http->redirects == REDIRECTS_NONE || location == NULL) {
        return false;
    }
    url = blocking_answer_url(http);
    next = node_name_own_url(http->dial.node, location);
    is_allowed = url_place_read(url, &from) && url_place_read(next, &to) &&
                 (http->redirects == REDIRECTS_ALL || url_place_has_tls(&to));
    if (is_allowed && !url_place_is_same(&from, &to)) {
        curl_easy_setopt(http->easy, CURLOPT_USERNAME, NULL);
        curl_easy_setopt(http->easy, CURLOPT_PASSWORD, NULL);
    }
    if (is_allowed) {
        http->options.admin = NULL;
        set_url(http, next);
    }
    free(next);
    free(url);
    return is_allowed;
}

bool blocking_run(struct blocking *http, struct buffer *answer)
{
    if (answer != NULL) {
        curl_easy_setopt(http->easy, CURLOPT_WRITEFUNCTION, collect_cb);
        curl_easy_setopt(http->easy, CURLOPT_WRITEDATA, answer);
    }
    blocking_run_all(&http, 1);
    for (unsigned n = 0; answer != NULL && n < REDIRECTS_MAX && follow_redirect(http); n++) {
        buffer_clear(answer);
        blocking_run_all(&http, 1);
    }
    return http->code == CURLE_OK;
}

bool blocking_is_unsent(const struct blocking *http)
{
    return !http->dial.has_sent;
}

const char *blocking_error(const struct blocking *http)
{
    const char *missing = curl_cas_failure(&http->cas, http->code);

    return missing != NULL ? missing : dial_error(&http->dial);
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

struct bytes blocking_certificate(const struct blocking *http)
{
    static const char label[] = "Cert:";
    struct curl_certinfo *chain = NULL;

    if (curl_easy_getinfo(http->easy, CURLINFO_CERTINFO, &chain) != CURLE_OK ||
        chain->num_of_certs == 0) {
        return BYTES_NONE;
    }
    for (const struct curl_slist *field = chain->certinfo[0]; field != NULL; field = field->next) {
        if (strncmp(field->data, label, sizeof label - 1) == 0) {
            return bytes_of_string(field->data + sizeof label - 1);
        }
    }
    return BYTES_NONE;
}
