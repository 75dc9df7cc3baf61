#ifndef NODE_CORE_PEERS_BLOCKING_H
#define NODE_CORE_PEERS_BLOCKING_H

#include "base/bytes.h"
#include "node/core/peers/curl_cas.h"
#include "node/core/peers/dial.h"

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

/* HTTP requests that block their thread: for the command line, and for a node that joins. A client
 * sends one request after the other, and keeps its connections between them:
 *
 *   new --> (begin --> header*, method --> run)* --> free
 *
 * Proxies are those of the environment, as libcurl reads it (https_proxy, no_proxy and so on), but
 * requests to this machine never use one. node/core/peers/dial.h says how connections are made. */

/* Nodes know by it that a pull only copies or compares the image (node/registry/pull_use.h). */
#define COMMAND_AGENT  "caisson-command/"
#define BLOCKING_AGENT COMMAND_AGENT CAISSON_VERSION

struct blocking {
    /* For streams, and for the headers of the answer. Options that a caller sets last until the
     * next blocking_begin(). */
    CURL *easy;
    /* Results, set by blocking_run(). */
    CURLcode code;
    long status; /* 0: no answer began. */
    /* Private. */
    CURLM *multi; /* Keeps the connections. */
    struct dial dial;
    struct curl_slist *headers;
    struct curl_cas cas;
    char text[CURL_ERROR_SIZE];
};

enum blocking_redirects { REDIRECTS_NONE, REDIRECTS_TO_HTTPS, REDIRECTS_ALL };

struct blocking_request {
    const char *url;             /* http or https. */
    const char *user, *password; /* For basic authentication; NULL: none. */
    const char *agent;           /* User-Agent; NULL: none. */
    const char *ca_file;         /* NULL: the system's CAs. */
    bool trusts_anybody;         /* Accept any certificate: only for requests without a secret. */
    bool is_direct;              /* Use no proxy. */
    bool is_http_1;              /* Offer no HTTP/2. */
    bool has_alternative;        /* See struct dial_options. */
    enum blocking_redirects redirects;
    uint64_t connect_ms;
    uint64_t patience_ms; /* See struct dial_options. */
    uint64_t timeout_ms;  /* The time limit for the whole request; 0: none. */
    uint64_t silence_s;   /* Longest time without a byte; 0: no limit. */
};

struct blocking *blocking_new(void);
void blocking_free(struct blocking *http);

/* Forget the last request, and prepare a GET. Copies all of request. */
void blocking_begin(struct blocking *http, const struct blocking_request *request);
/* Add a line such as "Accept: text/plain". "Name:" removes a header that libcurl would send. */
void blocking_header(struct blocking *http, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Change the method. body: NULL for none; its bytes are borrowed until the request has run. */
void blocking_method(struct blocking *http, const char *method, const struct bytes *body);
/* Send the request, and append the answer's body to answer. If that passes the buffer's limit, the
 * request fails, and buffer_status() tells. answer NULL: the caller has set a write callback.
 * False: there was no complete answer. */
bool blocking_run(struct blocking *http, struct buffer *answer);
/* Send the requests of n clients at the same time. Each must have a write callback. */
void blocking_run_all(struct blocking *const *all, size_t n);

/* A sentence about why the request failed: libcurl's, unless this machine lacks CAs. */
const char *blocking_error(const struct blocking *http);
/* The words between the server's name and that sentence, such as "does not respond". */
const char *blocking_symptom(const struct blocking *http);
/* The i-th header of this name in the answer, "" if there is none. Valid until the next call. */
const char *blocking_answer_header(const struct blocking *http, const char *name, size_t i);
/* The URL that gave the answer, after any redirects. The caller frees it. */
char *blocking_answer_url(const struct blocking *http);
/* Does the URL name this machine, so that no proxy is used for it? */
bool blocking_is_local(const char *url);

#endif
