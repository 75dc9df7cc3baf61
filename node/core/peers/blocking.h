#ifndef NODE_CORE_PEERS_BLOCKING_H
#define NODE_CORE_PEERS_BLOCKING_H

#include "base/bytes.h"
#include "node/core/peers/curl_cas.h"
#include "node/core/peers/dial.h"

#include <curl/curl.h>
#include <stdint.h>

/* HTTP requests that block their thread: for the command line, and for a node that joins. A client
 * sends one request after the other, and keeps its connections between them:
 *
 *   new --> (begin --> header*, method --> run)* --> free
 *
 * node/core/peers/environment_proxy.h chooses the proxy, and node/core/peers/dial.h says how
 * connections are made. */

/* Nodes know by it that a pull only copies or compares the image (node/registry/pull_use.h). */
#define COMMAND_AGENT  "caisson-command/"
#define BLOCKING_AGENT COMMAND_AGENT CAISSON_VERSION

/* Only for GET and HEAD, and only in blocking_run() with an empty buffer. Another server does not
 * get the user and the password, and no redirect gets the administrator's route. */
enum blocking_redirects { REDIRECTS_NONE, REDIRECTS_TO_HTTPS, REDIRECTS_ALL };

struct blocking {
    /* For streams, and for the headers of the answer. Options that a caller sets last until the
     * next blocking_begin(). */
    CURL *easy;
    /* Results, set by blocking_run(). */
    CURLcode code;
    long status; /* 0: no answer began. */
    /* Private. */
    CURLM *multi; /* Keeps the connections, unless the client shares them. */
    struct dial dial;
    struct dial_options options; /* Without the URL and the proxy. */
    enum blocking_redirects redirects;
    bool is_direct;
    struct curl_slist *headers;
    struct curl_cas cas;
};

struct blocking_request {
    const char *url;             /* http or https. */
    const char *user, *password; /* For basic authentication; NULL: none. */
    struct admin_route *admin;   /* See struct dial_options. */
    const char *agent;           /* User-Agent; NULL: none. */
    const char *ca_file;         /* NULL: the system's CAs. */
    bool trusts_anybody;         /* Accept any certificate: only for requests without a secret. */
    bool wants_certificate;      /* See blocking_certificate(). */
    bool is_direct;              /* Use no proxy. */
    bool is_http_1;              /* Offer no HTTP/2. */
    bool has_alternative;        /* See struct dial_options. */
    bool sends_once;             /* See struct dial_options. */
    enum blocking_redirects redirects;
    uint64_t connect_ms;
    uint64_t patience_ms; /* See struct dial_options. */
    uint64_t timeout_ms;  /* The time limit for the whole request; 0: none. */
    uint64_t silence_s;   /* Longest time without a byte; 0: no limit. */
};

struct blocking *blocking_new(void);
/* A client that uses and leaves the connections of the whole process. Its owner must not set TLS
 * options of its own, because those would not be applied to a kept connection. */
struct blocking *blocking_new_sharing(void);
void blocking_free(struct blocking *http);

/* Forget the last request, and prepare a GET. Copies all of request. */
void blocking_begin(struct blocking *http, const struct blocking_request *request);
/* Add a line such as "Accept: text/plain". "Name:" removes a header that libcurl would send. */
[[gnu::format(printf, 2, 3)]]
void blocking_header(struct blocking *http, const char *format, ...);
/* Change the method. body: NULL for none; its bytes are borrowed until the request has run. */
void blocking_method(struct blocking *http, const char *method, const struct bytes *body);
/* Send the request, and append the answer's body to answer. If that passes the buffer's limit, the
 * request fails, and buffer_status() tells. answer NULL: the caller has set a write callback.
 * False: there was no complete answer. */
bool blocking_run(struct blocking *http, struct buffer *answer);
/* Send the requests of n clients at the same time. Each must have a write callback. */
void blocking_run_all(struct blocking *const *all, size_t n);

/* Is it certain that the server did not get the request? */
bool blocking_is_unsent(const struct blocking *http);
/* The cause of a failed request. */
const char *blocking_error(const struct blocking *http);
/* The words between the server's name and that sentence, such as "does not respond". */
const char *blocking_symptom(const struct blocking *http);
/* The i-th header of this name in the answer, "" if there is none. Valid until the next call. */
const char *blocking_answer_header(const struct blocking *http, const char *name, size_t i);
/* The URL that gave the answer, after any redirects. The caller frees it. */
char *blocking_answer_url(const struct blocking *http);
/* The server's certificate in PEM, valid until the next request. It is empty unless the request had
 * wants_certificate, and made a new TLS connection. */
struct bytes blocking_certificate(const struct blocking *http);

#endif
