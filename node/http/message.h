#ifndef NODE_HTTP_MESSAGE_H
#define NODE_HTTP_MESSAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/router.h"

#include <llhttp.h>

/* One request as received: its head (request line and header fields up to the empty line), then its
 * body in pieces. Refuses input that two parsers could interpret differently: bare LF, folded
 * lines, space before a colon, control bytes, two lengths. Pure: no socket, no clock. */

constexpr int HTTP_QUERY_PARAMETERS_MAX = 256;
constexpr unsigned HTTP_TRAILERS_MAX = 8 * 1024;

struct http_field {
    struct bytes name, value;
};

struct http_message {
    uint8_t *head; /* All bytes below point into this or decoded. */
    size_t head_size;
    uint8_t *decoded; /* Path and query, decoded. */
    struct http_field headers[HTTP_HEADER_COUNT_MAX];
    size_t n_headers;
    struct http_field *parameters;
    size_t n_parameters;
    enum http_method method; /* 0: no route uses the method. */
    struct bytes method_text, target, path;
    struct path_part escaped_name; /* The component of path whose slashes came as %2F. */
    int64_t content_length;        /* -1: none. */
    bool is_chunked, is_http_1_0, keep_alive, expects_continue;
    /* Private: the body. */
    llhttp_t parser;
    uint64_t left;        /* Remaining bytes of a body with a length. */
    size_t framing_bytes; /* Received framing that data has not yet compensated. */
    uint8_t last_framing_byte;
    struct bytes piece;
    bool is_complete;
};

/* Returns a constant such as "GET", or NULL if the value is not exactly one method. */
const char *http_method_name(enum http_method method);

/* Find the end of the head in the bytes received so far: returns its size, or 0 if more are needed.
 * ERROR_TOO_LARGE with *status 414 or 431 as soon as a limit must be exceeded; ERROR_INVALID for
 * bytes that no head has. */
enum error http_message_find_head(struct bytes input, size_t *size, unsigned *status,
                                  struct reason *why);
/* Parse a complete head (copied). prefix ("/registry", or "") is removed from the target if
 * present, since a proxy may already have done so. After an error, answer *status; nothing needs to
 * be released. */
enum error http_message_open(struct http_message *message, struct bytes head, const char *prefix,
                             unsigned *status, struct reason *why);
void http_message_release(struct http_message *message);
/* The i-th header of that name (case-insensitive); NULL: there is none. */
const struct http_field *http_message_header(const struct http_message *message, const char *name,
                                             size_t i);

/* Read the next piece of the body from in: *consumed bytes were used; piece (borrowed from in) may
 * be empty. message->is_complete becomes true at the end. ERROR_INVALID: invalid chunk framing. */
enum error http_message_body(struct http_message *message, struct bytes in, size_t *consumed,
                             struct bytes *piece, struct reason *why);

#endif
