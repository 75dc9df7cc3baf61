#ifndef NODE_HTTP_EXCHANGE_H
#define NODE_HTTP_EXCHANGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* The interface of the HTTP/1.1 server for handlers. An exchange is one request and its
 * response, on the loop of one worker. The server calls a handler once the headers are complete
 * and access is granted. The handler then reads the body, whole or as a stream, and responds
 * immediately or later.
 *
 * A handler that waits for something, such as the log, the disk or a peer, calls exchange_hold()
 * before and exchange_release() afterwards. If the client disconnects meanwhile,
 * exchange_is_gone() becomes true, responses are silently dropped, and the last release frees
 * the exchange. Do not hold an exchange across exchange_read_body(), because its callback is not
 * called if the body does not arrive. A streamed body always finishes with the sink's end(),
 * unless the handler has already responded. */

struct catalog_txn;
struct connection;
struct exchange;
struct tls_context;
struct worker;

constexpr unsigned HTTP_TARGET_MAX = 16 * 1024;
constexpr unsigned HTTP_HEADERS_MAX = 32 * 1024;
constexpr int HTTP_HEADER_COUNT_MAX = 100;
constexpr unsigned MANIFEST_SIZE_MAX = 4 * 1024 * 1024;
constexpr unsigned API_BODY_MAX = 256 * 1024;

/* --- the request ------------------------------------------------------------------------------ */

struct worker *exchange_worker(struct exchange *exchange);
const struct route *exchange_route(const struct exchange *exchange);
enum http_method exchange_method(const struct exchange *exchange);
/* The decoded path ("/v2/a/b/blobs/sha256:.."), and the path and query as received. */
struct bytes exchange_path(const struct exchange *exchange);
struct bytes exchange_target(const struct exchange *exchange);
/* The value of {key} in the route's pattern; empty if the pattern has no such key. */
struct bytes exchange_parameter(const struct exchange *exchange, const char *key);
/* The value of the leftmost parameter in the route's pattern; empty if there is none. */
struct bytes exchange_first_parameter(const struct exchange *exchange);
/* Gets the decoded i-th value of a query parameter. Returns false if there is none. */
bool exchange_query(const struct exchange *exchange, const char *key, size_t i,
                    struct bytes *value);
/* Returns the first header of that name, ignoring case, or BYTES_NONE if it is missing. For a
 * header with an empty value, data is not NULL. */
struct bytes exchange_header(const struct exchange *exchange, const char *name);
/* Returns the length in bytes, or -1 if the request has none (it is chunked, or has no body). */
int64_t exchange_content_length(const struct exchange *exchange);
bool exchange_has_body(const struct exchange *exchange);
/* The caller's name: a user, "anonymous", or "node/<id>". For a forwarded request, the original
 * caller's. */
struct bytes exchange_actor(const struct exchange *exchange);
/* Returns facts about the client's CI job, as stored in its key (node/access/job_key.h), or NULL
 * if the client is not a job. The result is borrowed. */
json_t *exchange_job(const struct exchange *exchange);
/* Returns true if the caller may perform action (store/catalog/access/rights.h) on the
 * repository. */
bool exchange_may(const struct exchange *exchange, unsigned action, struct bytes repository);
/* Like exchange_may(), with an open transaction. This is for lists, which check every entry. */
bool exchange_may_in(const struct exchange *exchange, struct catalog_txn *txn, unsigned action,
                     struct bytes repository);
/* Like exchange_may(), with a reason. Returns ERROR_UNAUTHORIZED if a login or another token is
 * needed, and ERROR_DENIED if the permission is missing. */
enum error exchange_check_action(const struct exchange *exchange, unsigned action,
                                 struct bytes repository, struct reason *why);
/* exchange_view_access() prepares checks of many repositories (node/access/decision.h). */
struct access_view;
void exchange_view_access(const struct exchange *exchange, struct catalog_txn *txn,
                          struct access_view *out);

/* Is this a request for /metrics, at a node that serves their public set without a login? */
bool exchange_is_for_public_metrics(const struct exchange *exchange);

/* Did the request come from a peer, on the internal listener? Then do not forward it again. */
bool exchange_is_internal(const struct exchange *exchange);

/* --- the body --------------------------------------------------------------------------------- */

/* Read the whole body, at most limit bytes (otherwise 413, and cb is not called), then call cb. */
typedef void (*exchange_body_cb)(struct exchange *exchange, struct bytes body);
void exchange_read_body(struct exchange *exchange, size_t limit, exchange_body_cb cb);

/* Receives the body in pieces, starting inside exchange_stream_body(). Each piece is borrowed for
 * the duration of the callback. Pause the body before too many pieces accumulate. end() receives OK
 * if the body is complete, ERROR_PEER if it was truncated, or ERROR_TIMEOUT if it stalled. */
struct exchange_sink {
    void (*piece)(struct exchange *exchange, struct bytes piece);
    void (*end)(struct exchange *exchange, enum error error);
    /* Asked about once a second while bytes are awaited. If it returns true, the body ends as if it
     * had stalled. May be NULL. */
    bool (*is_given_up)(struct exchange *exchange);
};
void exchange_stream_body(struct exchange *exchange, const struct exchange_sink *sink);
void exchange_pause_body(struct exchange *exchange);
void exchange_resume_body(struct exchange *exchange);

/* Verifies the bytes of a file before they are sent (I-5). The calls for one response do not
 * overlap, and run() is at most one range ahead of the client. Any result other than OK closes
 * the connection before the last byte of the response, and logs the reason. */
struct file_check {
    void *data;
    size_t chunk_size; /* A power of two, at least 4 KiB, unless run is NULL. */
    /* Called in libuv's pool: read and check a range of 1 to 4 MiB that begins and ends at
     * multiples of chunk_size. The last range may exceed the end of the file and of the requested
     * range: clamp it to the file. No byte of a range is sent before run() returned OK for all of
     * it. It must read the range, which also loads it into the page cache, and is called again if
     * the range was evicted from the page cache meanwhile. */
    enum error (*run)(void *data, int fd, uint64_t offset, uint64_t length, struct reason *why);
    /* Called once, on the worker's loop, when the descriptor is no longer used and no more calls
     * will follow: the file was sent or cut, or the client is gone. run() may store its findings in
     * data for this call. */
    void (*release)(void *data);
    /* Called on the worker's loop before run(). True: the range is in memory and was recently
     * checked, so run() is not needed. NULL: always call run(). */
    bool (*is_known)(void *data, uint64_t offset, uint64_t length);
    /* Called on the worker's loop after the requested range was sent. It writes any bytes that
     * separate two ranges and sets the next range of the file, or returns false if there is
     * none. If this is NULL, there is only one range. */
    bool (*next)(void *data, struct exchange *exchange, uint64_t *offset, uint64_t *length);
    bool is_part; /* The body goes on after the range: release() sends more, or ends it. */
};

/* --- life ------------------------------------------------------------------------------------- */

void exchange_hold(struct exchange *exchange);
void exchange_release(struct exchange *exchange);
bool exchange_is_gone(const struct exchange *exchange);
/* Set the handler's state for this exchange; destroy (may be NULL) is called when the exchange is
 * freed. */
void exchange_set_data(struct exchange *exchange, void *data, void (*destroy)(void *data));
void *exchange_data(const struct exchange *exchange);

/* --- the server ------------------------------------------------------------------------------- */

struct http_listener; /* One per worker and port. */

/* If tls is NULL, the listener serves plain HTTP. is_internal marks the port for peers. Each
 * route table ends with a row of zeros. Each timeout limits one step, and a streamed body has no
 * overall limit. A timeout or limit of 0 selects the default (node/http/listener.c). */
struct http_listener_options {
    struct worker *worker;
    const char *address;
    struct tls_context *tls;
    bool is_internal;
    bool is_mirror; /* The port is a mirror of another registry (node/http/remote_name.h). */
    const struct route *const *routes; /* Route tables, NULL at the end; borrowed. */
    bool has_token_login;   /* Clients of /v2/ are asked for tokens (node/access/token.h). */
    bool has_metrics_login; /* Even the public metrics need a login. */
    /* The path prefix for clients, such as "/registry". May be NULL or "". */
    const char *prefix;
    /* The web origins that may read responses (CORS), as in struct config, or NULL. */
    const char *origins;
    /* Called before the handler of a route on a repository, after the caller's permissions were
     * checked. It returns true if it has to look something up first. It then holds the exchange,
     * and later either responds or calls exchange_go_on(). May be NULL. */
    bool (*settle)(struct exchange *exchange);
    /* Called before the check of permissions if it depends on a remote's upstream. It holds the
     * exchange, and later either responds or calls exchange_admit_after(). May be NULL. */
    void (*ask_upstream)(struct exchange *exchange);
    const struct network *proxies; /* Proxies whose X-Forwarded-For is trusted; borrowed. */
    size_t n_proxies;
    size_t connections_max; /* If exceeded, idle ones are closed. */
    size_t bodies_max;      /* Bytes of the bodies that all listeners collect as a whole. */
    size_t answers_max;     /* Bytes of the answers that its clients have not received yet. */
    uint64_t header_ms;     /* To receive all headers. */
    uint64_t idle_ms;       /* Before the first request, and between requests. */
    uint64_t body_ms;       /* To receive a body that is collected. */
    uint64_t stall_ms;      /* Between two pieces of a body that is streamed. */
    uint64_t write_ms;      /* Sending without progress. */
    uint64_t connect_ms;    /* To finish a TCP handshake that began before the port was closed. */
};

/* Creates an exchange for a connection, which owns the first reference. */
struct exchange *exchange_create(struct connection *connection);
/* The connection has ended (or is about to): waiting callbacks are called, and its reference is
 * released. */
void exchange_detach(struct exchange *exchange);
bool exchange_wants_body(const struct exchange *exchange);
/* Pass on a piece of the body, and its end. */
void exchange_take_piece(struct exchange *exchange, struct bytes piece);
void exchange_take_end(struct exchange *exchange);

#endif
