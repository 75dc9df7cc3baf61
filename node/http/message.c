#include "node/http/message.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/credentials.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/head.h"

#include <stdlib.h>
#include <strings.h>

/* Includes method, two spaces, version and CRLF. */
constexpr unsigned REQUEST_LINE_MAX = HTTP_TARGET_MAX + 32;
/* One Authorization header may come on top of HTTP_HEADERS_MAX: a token in base64. */
constexpr unsigned AUTHORIZATION_MAX = CREDENTIALS_TOKEN_MAX / 3 * 4 + 64;

/* --- finding the end of the head -------------------------------------------------------------- */

/* The bytes of the first Authorization header that have come, up to its limit. */
static size_t authorization_size(struct bytes head)
{
    static const char name[] = "authorization:";
    ptrdiff_t end;

    while ((end = bytes_find(head, '\n')) >= 0) {
        head = bytes_slice(head, (size_t)end + 1, head.size);
        if (head.size >= sizeof name &&
            strncasecmp((const char *)head.data, name, sizeof name - 1) == 0) {
            head = bytes_slice(head, 0, AUTHORIZATION_MAX);
            end = bytes_find(head, '\n');
            return end >= 0 ? (size_t)end : head.size;
        }
    }
    return 0;
}

enum error http_message_find_head(struct bytes input, size_t *size, unsigned *status,
                                  struct reason *why)
{
    const uint8_t *line_end = http_line_end(input);
    const uint8_t *end = memmem(input.data, input.size, "\r\n\r\n", 4);
    size_t line = line_end == NULL ? input.size : (size_t)(line_end - input.data);
    size_t all = end == NULL ? input.size : (size_t)(end - input.data) + 4;

    *size = 0;
    *status = 400;
    if (input.size > 0 && memchr(input.data, '\0', line) != NULL) {
        return fail(why, ERROR_INVALID, "the request line contains a NUL byte");
    }
    if (line > REQUEST_LINE_MAX) {
        *status = 414;
        return fail(why, ERROR_TOO_LARGE, "the request target is longer than %u bytes",
                    HTTP_TARGET_MAX);
    }
    if (all - line > HTTP_HEADERS_MAX &&
        all - line > HTTP_HEADERS_MAX + authorization_size(bytes_slice(input, 0, all))) {
        *status = 431;
        return fail(why, ERROR_TOO_LARGE, "the headers are longer than %u bytes", HTTP_HEADERS_MAX);
    }
    if (end != NULL) {
        *size = all;
    } else if (memmem(input.data, input.size, "\n\n", 2) != NULL) {
        return fail(why, ERROR_INVALID, "a header line ends in LF without CR");
    }
    return OK;
}

/* --- llhttp ----------------------------------------------------------------------------------- */

static struct http_message *message_of(llhttp_t *parser)
{
    return container_of(parser, struct http_message, parser);
}

/* The head is parsed in one call, so each part is also passed in one call. */
static int url_cb(llhttp_t *parser, const char *at, size_t size)
{
    message_of(parser)->target = bytes_of(at, size);
    return 0;
}

static int header_field_cb(llhttp_t *parser, const char *at, size_t size)
{
    struct http_message *message = message_of(parser);

    if (message->head_size > 0) { /* After the head, this is a trailer: ignore it. */
        return 0;
    }
    if (message->n_headers == HTTP_HEADER_COUNT_MAX) {
        return -1;
    }
    message->headers[message->n_headers++] =
        (struct http_field){.name = bytes_of(at, size), .value = bytes_of(at + size, 0)};
    return 0;
}

static int header_value_cb(llhttp_t *parser, const char *at, size_t size)
{
    struct http_message *message = message_of(parser);

    if (message->head_size > 0) {
        return 0;
    }
    CHECK(message->n_headers > 0);
    message->headers[message->n_headers - 1].value = bytes_trim(bytes_of(at, size));
    return 0;
}

static int headers_complete_cb(llhttp_t *parser)
{
    parser->upgrade = 0; /* Ignore upgrades such as h2c, and answer with HTTP/1.1. */
    return HPE_PAUSED;
}

static int body_cb(llhttp_t *parser, const char *at, size_t size)
{
    message_of(parser)->piece = bytes_of(at, size);
    return HPE_PAUSED;
}

static int message_complete_cb(llhttp_t *parser)
{
    message_of(parser)->is_complete = true;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {
    .on_url = url_cb,
    .on_header_field = header_field_cb,
    .on_header_value = header_value_cb,
    .on_headers_complete = headers_complete_cb,
    .on_body = body_cb,
    .on_message_complete = message_complete_cb,
};

/* --- interpreting the head -------------------------------------------------------------------- */

const struct http_field *http_message_header(const struct http_message *message, const char *name,
                                             size_t i)
{
    size_t size = strlen(name), j;

    for (j = 0; j < message->n_headers; j++) {
        const struct http_field *header = &message->headers[j];

        if (header->name.size == size &&
            strncasecmp((const char *)header->name.data, name, size) == 0 && i-- == 0) {
            return header;
        }
    }
    return NULL;
}

static bool equals_ignoring_case(struct bytes a, const char *text)
{
    return a.size == strlen(text) && strncasecmp((const char *)a.data, text, a.size) == 0;
}

static enum error read_length(struct http_message *message, struct reason *why)
{
    const struct http_field *length = http_message_header(message, "Content-Length", 0);
    const struct http_field *coding = http_message_header(message, "Transfer-Encoding", 0);
    uint64_t value;

    message->content_length = -1;
    if (length != NULL && coding != NULL) {
        return fail(why, ERROR_INVALID,
                    "Content-Length and Transfer-Encoding cannot be used together");
    }
    if (coding != NULL) {
        if (http_message_header(message, "Transfer-Encoding", 1) != NULL ||
            !equals_ignoring_case(coding->value, "chunked") || message->is_http_1_0) {
            return fail(
                why, ERROR_INVALID,
                "Transfer-Encoding must be chunked, must appear only once, and requires HTTP/1.1");
        }
        message->is_chunked = true;
        return OK;
    }
    if (length != NULL) {
        if (http_message_header(message, "Content-Length", 1) != NULL ||
            bytes_to_uint(length->value, &value) != OK || value > INT64_MAX) {
            return fail(why, ERROR_INVALID, "Content-Length must be one decimal number");
        }
        message->content_length = (int64_t)value;
        message->left = value;
    }
    message->is_complete = message->left == 0;
    return OK;
}

static enum error read_expect(struct http_message *message, unsigned *status, struct reason *why)
{
    const struct http_field *expect = http_message_header(message, "Expect", 0);

    if (expect == NULL || expect->value.size == 0 || message->is_http_1_0) {
        return OK;
    }
    if (!equals_ignoring_case(expect->value, "100-continue") ||
        http_message_header(message, "Expect", 1) != NULL) {
        *status = 417;
        return fail(why, ERROR_UNSUPPORTED, "the only supported Expect value is 100-continue");
    }
    message->expects_continue = !message->is_complete;
    return OK;
}

/* Refuse bytes that no host has: they could break out of the place where it is shown. */
static bool host_is_valid(struct bytes host)
{
    for (size_t i = 0; i < host.size; i++) {
        if (host.data[i] <= ' ' || strchr("\"#/<>?@\\^`{|}", host.data[i]) != NULL) {
            return false;
        }
    }
    return true;
}

/* Remove "http://host" from the target. This host takes precedence over the Host header: RFC 9112,
 * 3.2.2. False: malformed. */
static bool cut_host(struct http_message *message, const struct http_field *host,
                     struct bytes *path_and_query)
{
    struct bytes target = message->target, authority;
    ptrdiff_t colon = bytes_find(target, ':');
    size_t i = host == NULL ? message->n_headers : (size_t)(host - message->headers), size = 0;

    if (colon < 0 || i == HTTP_HEADER_COUNT_MAX ||
        !(equals_ignoring_case(bytes_slice(target, 0, (size_t)colon), "http") ||
          equals_ignoring_case(bytes_slice(target, 0, (size_t)colon), "https")) ||
        !bytes_starts_with(bytes_slice(target, (size_t)colon, target.size), BYTES_LITERAL("://"))) {
        return false;
    }
    authority = bytes_slice(target, (size_t)colon + 3, target.size);
    while (size < authority.size && authority.data[size] != '/' && authority.data[size] != '?') {
        size++;
    }
    *path_and_query = bytes_slice(authority, size, authority.size);
    authority = bytes_slice(authority, 0, size);
    if (authority.size == 0) {
        return false;
    }
    message->n_headers += host == NULL;
    message->headers[i] = (struct http_field){BYTES_LITERAL("Host"), authority};
    if (path_and_query->size == 0) {
        *path_and_query = message->method == HTTP_OPTIONS_ ? BYTES_LITERAL("*")
                                                           : BYTES_LITERAL("/");
    }
    return true;
}

static enum error read_host(struct http_message *message, struct bytes *path_and_query,
                            struct reason *why)
{
    const struct http_field *host = http_message_header(message, "Host", 0);

    if ((host == NULL && !message->is_http_1_0) ||
        http_message_header(message, "Host", 1) != NULL) {
        return fail(why, ERROR_INVALID, "there must be exactly one Host header");
    }
    *path_and_query = message->target;
    if (!bytes_starts_with(message->target, BYTES_LITERAL("/")) &&
        !(message->method == HTTP_OPTIONS_ && bytes_equal_string(message->target, "*")) &&
        !cut_host(message, host, path_and_query)) {
        return fail(why, ERROR_INVALID, "the request target must start with a slash");
    }
    host = http_message_header(message, "Host", 0);
    return host == NULL || host_is_valid(host->value)
               ? OK
               : fail(why, ERROR_INVALID, "the Host header must be a host with an optional port");
}

static int hex_value(uint8_t c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

enum place { IN_PATH, IN_QUERY };

/* Decode %XX once into out (at least in.size bytes). In a query, '+' is a space. ERROR_INVALID: an
 * invalid escape, or one for a control byte or NUL. */
static enum error percent_decode(struct bytes in, enum place place, uint8_t *out, size_t *n)
{
    size_t i;

    *n = 0;
    for (i = 0; i < in.size; i++) {
        int c = in.data[i];

        if (c == '%') {
            int high = i + 2 < in.size ? hex_value(in.data[i + 1]) : -1;
            int low = i + 2 < in.size ? hex_value(in.data[i + 2]) : -1;

            if (high < 0 || low < 0) {
                return ERROR_INVALID;
            }
            c = high * 16 + low;
            i += 2;
        } else if (c == '+' && place == IN_QUERY) {
            c = ' ';
        }
        if (c < 0x20 || c == 0x7f) {
            return ERROR_INVALID;
        }
        out[(*n)++] = (uint8_t)c;
    }
    return OK;
}

static bool path_is_plain(struct bytes path)
{
    struct bytes rest = bytes_slice(path, 1, path.size);

    while (rest.size > 0) {
        ptrdiff_t slash = bytes_find(rest, '/');
        struct bytes part = bytes_slice(rest, 0, slash < 0 ? rest.size : (size_t)slash);

        if (part.size == 0 || bytes_equal_string(part, ".") || bytes_equal_string(part, "..")) {
            return false;
        }
        rest = bytes_slice(rest, part.size + 1, rest.size);
    }
    return true;
}

/* Finds the component of the raw path that has escaped slashes, after the path was decoded. Only a
 * repository's name may have them, so the result is false if several components or the first one
 * do. */
static bool find_escaped_name(struct http_message *message, struct bytes raw)
{
    const struct bytes path = message->path;
    size_t at = 0, start = 0; /* In the decoded path. */
    bool has_slash = false;

    for (size_t i = 0; i <= raw.size; at++) {
        if (i < raw.size && raw.data[i] != '/') {
            has_slash = has_slash || path.data[at] == '/';
            i += raw.data[i] == '%' ? 3 : 1;
            continue;
        }
        if (has_slash) {
            if (start <= 1 || message->escaped_name.size > 0) {
                return false;
            }
            message->escaped_name = (struct path_part){at - start, path.size - at};
        }
        has_slash = false;
        start = at + 1;
        i++;
    }
    return true;
}

/* Clients of the distribution API may escape any of the slashes after /v2/. */
static bool read_path(struct http_message *message, struct bytes raw)
{
    size_t n;

    if (percent_decode(raw, IN_PATH, message->decoded, &n) != OK) {
        return false;
    }
    message->path = bytes_of(message->decoded, n);
    return path_is_plain(message->path) &&
           (n == raw.size || bytes_starts_with(raw, BYTES_LITERAL("/v2/")) ||
            find_escaped_name(message, raw));
}

/* Split "a=b&c" into parameters; decoded bytes are written to *out, which advances. */
static enum error read_query(struct http_message *message, struct bytes query, uint8_t *out)
{
    message->parameters =
        memory_alloc_array(HTTP_QUERY_PARAMETERS_MAX, sizeof *message->parameters);
    while (query.size > 0) {
        ptrdiff_t end = bytes_find(query, '&');
        struct bytes pair = bytes_slice(query, 0, end < 0 ? query.size : (size_t)end);
        ptrdiff_t equals = bytes_find(pair, '=');
        struct http_field *field = &message->parameters[message->n_parameters];
        struct bytes raw[2] = {
            bytes_slice(pair, 0, equals < 0 ? pair.size : (size_t)equals),
            bytes_slice(pair, equals < 0 ? pair.size : (size_t)equals + 1, pair.size)};
        struct bytes *into[2] = {&field->name, &field->value};
        size_t i, n;

        query = bytes_slice(query, pair.size + 1, query.size);
        if (pair.size == 0) {
            continue;
        }
        if (message->n_parameters++ == HTTP_QUERY_PARAMETERS_MAX) {
            return ERROR_TOO_LARGE;
        }
        for (i = 0; i < 2; i++) {
            if (percent_decode(raw[i], IN_QUERY, out, &n) != OK) {
                return ERROR_INVALID;
            }
            *into[i] = bytes_of(out, n);
            out += n;
        }
    }
    return OK;
}

static struct bytes without_prefix(struct bytes target, struct bytes prefix)
{
    struct bytes rest = bytes_slice(target, prefix.size, target.size);

    if (prefix.size == 0 || !bytes_starts_with(target, prefix) ||
        (rest.size > 0 && rest.data[0] != '/')) {
        return target;
    }
    return rest.size == 0 ? BYTES_LITERAL("/") : rest;
}

static enum error read_target(struct http_message *message, const char *prefix, unsigned *status,
                              struct reason *why)
{
    struct bytes raw, path, query = BYTES_NONE;
    enum error error = read_host(message, &raw, why);
    ptrdiff_t mark;

    if (error != OK) {
        return error;
    }
    if (message->target.size > HTTP_TARGET_MAX) {
        *status = 414;
        return fail(why, ERROR_TOO_LARGE, "the request target is longer than %u bytes",
                    HTTP_TARGET_MAX);
    }
    raw = without_prefix(raw, bytes_of_string(prefix));
    message->target = raw; /* Without host and prefix, since it may be forwarded to another node. */
    mark = bytes_find(raw, '?');
    path = bytes_slice(raw, 0, mark < 0 ? raw.size : (size_t)mark);
    if (mark >= 0) {
        query = bytes_slice(raw, (size_t)mark + 1, raw.size);
    }
    message->decoded = memory_alloc(raw.size + 1);
    if (!read_path(message, path)) {
        return fail(why, ERROR_INVALID,
                    "the path contains an empty, '.' or '..' component, a control character, %%2F "
                    "outside of a repository's name, or an invalid escape");
    }
    if (query.size > 0 && read_query(message, query, message->decoded + message->path.size) != OK) {
        return fail(
            why, ERROR_INVALID,
            "the query contains an invalid escape, a control character, or more than %d parameters",
            HTTP_QUERY_PARAMETERS_MAX);
    }
    return OK;
}

/* In the order of the bits of enum http_method. */
static const char *const method_names[] = {"GET",   "HEAD",   "POST",   "PUT",
                                           "PATCH", "DELETE", "OPTIONS"};
constexpr size_t METHODS_N = sizeof method_names / sizeof method_names[0];

const char *http_method_name(enum http_method method)
{
    for (unsigned i = 0; i < METHODS_N; i++) {
        if ((unsigned)method == 1u << i) {
            return method_names[i];
        }
    }
    return NULL;
}

static enum http_method method_of(struct bytes text)
{
    for (unsigned i = 0; i < METHODS_N; i++) {
        if (bytes_equal_string(text, method_names[i])) {
            return (enum http_method)(1u << i);
        }
    }
    return (enum http_method)0;
}

static enum error parse_head(struct http_message *message, struct bytes head, const char *prefix,
                             unsigned *status, struct reason *why)
{
    enum error error = http_head_check(head, status, why);
    llhttp_errno_t parsed;

    if (error != OK) {
        return error;
    }
    llhttp_init(&message->parser, HTTP_REQUEST, &settings);
    message->head = memory_copy(head.data, head.size);
    parsed = llhttp_execute(&message->parser, (const char *)message->head, head.size);
    if (parsed != HPE_PAUSED ||
        llhttp_get_error_pos(&message->parser) != (const char *)message->head + head.size) {
        const char *text = llhttp_get_error_reason(&message->parser);

        if (parsed == HPE_INVALID_METHOD) {
            *status = 501;
            return fail(why, ERROR_UNSUPPORTED,
                        "unknown method: use GET, HEAD, POST, PUT, PATCH, DELETE or OPTIONS, in "
                        "upper case");
        }
        return fail(why, ERROR_INVALID, "the request is not HTTP/1.1: %s",
                    parsed == HPE_OK || parsed == HPE_PAUSED || text == NULL
                        ? "its header is incomplete"
                        : text);
    }
    message->head_size = head.size;
    message->method_text = bytes_slice(bytes_of(message->head, head.size), 0,
                                       (size_t)bytes_find(bytes_of(message->head, head.size), ' '));
    message->method = method_of(message->method_text);
    message->is_http_1_0 = message->parser.http_minor == 0;
    message->keep_alive = llhttp_should_keep_alive(&message->parser);
    error = read_length(message, why);
    if (error == OK) {
        error = read_target(message, prefix, status, why);
    }
    return error == OK ? read_expect(message, status, why) : error;
}

enum error http_message_open(struct http_message *message, struct bytes head, const char *prefix,
                             unsigned *status, struct reason *why)
{
    enum error error;

    PRE(bytes_ends_with(head, BYTES_LITERAL("\r\n\r\n")));
    *message = (struct http_message){.content_length = -1};
    *status = 400;
    error = parse_head(message, head, prefix, status, why);
    if (error != OK) {
        http_message_release(message);
    }
    return error;
}

void http_message_release(struct http_message *message)
{
    free(message->head);
    free(message->decoded);
    free(message->parameters);
    *message = (struct http_message){.content_length = -1};
}

/* --- the body --------------------------------------------------------------------------------- */

/* llhttp accepts a bare LF as the end of the trailers, where another parser would read on; others
 * end a chunk extension at a bare CR. The last byte is remembered between calls, since a CR and its
 * LF may arrive separately. */
static bool has_broken_end(struct http_message *message, struct bytes framing)
{
    size_t i;

    for (i = 0; i < framing.size; i++) {
        if ((framing.data[i] == '\n') != (message->last_framing_byte == '\r')) {
            return true;
        }
        message->last_framing_byte = framing.data[i];
    }
    return false;
}

/* Does the framing around the piece, as consumed by llhttp, only have complete line ends? */
static bool framing_is_strict(struct http_message *message, struct bytes consumed)
{
    struct bytes piece = message->piece;
    size_t before;

    if (piece.size == 0) {
        return !has_broken_end(message, consumed);
    }
    before = (size_t)(piece.data - consumed.data);
    if (has_broken_end(message, bytes_slice(consumed, 0, before))) {
        return false;
    }
    message->last_framing_byte = 0; /* A CR before the data does not belong to a later LF. */
    return !has_broken_end(message, bytes_slice(consumed, before + piece.size, consumed.size));
}

/* Extensions and trailers are ignored. Each byte of data allows eight bytes of framing, so that
 * nobody can send much more than data. */
static bool has_much_framing(struct http_message *message, size_t size)
{
    size_t paid = 8 * message->piece.size;

    message->framing_bytes += size;
    if (message->framing_bytes > HTTP_TRAILERS_MAX) {
        return true;
    }
    message->framing_bytes -= message->framing_bytes < paid ? message->framing_bytes : paid;
    return false;
}

static enum error chunked_body(struct http_message *message, struct bytes in, size_t *consumed,
                               struct bytes *piece, struct reason *why)
{
    llhttp_errno_t parsed;

    if (llhttp_get_errno(&message->parser) == HPE_PAUSED) {
        llhttp_resume(&message->parser);
    }
    message->piece = BYTES_NONE;
    parsed = llhttp_execute(&message->parser, (const char *)in.data, in.size);
    if (parsed == HPE_OK) {
        *consumed = in.size;
    } else if (parsed == HPE_PAUSED) {
        *consumed = (size_t)(llhttp_get_error_pos(&message->parser) - (const char *)in.data);
    } else {
        return fail(why, ERROR_INVALID, "the chunked body is malformed");
    }
    CHECK(*consumed <= in.size);
    if (!framing_is_strict(message, bytes_slice(in, 0, *consumed))) {
        return fail(why, ERROR_INVALID, "a line of the chunked body does not end in CR LF");
    }
    if (has_much_framing(message, *consumed - message->piece.size)) {
        return fail(why, ERROR_INVALID,
                    "the trailers or the chunk extensions are longer than %u bytes",
                    HTTP_TRAILERS_MAX);
    }
    *piece = message->piece;
    return OK;
}

enum error http_message_body(struct http_message *message, struct bytes in, size_t *consumed,
                             struct bytes *piece, struct reason *why)
{
    PRE(!message->is_complete && in.size > 0);
    if (message->is_chunked) {
        return chunked_body(message, in, consumed, piece, why);
    }
    *consumed = in.size < message->left ? in.size : (size_t)message->left;
    *piece = bytes_slice(in, 0, *consumed);
    message->left -= *consumed;
    message->is_complete = message->left == 0;
    return OK;
}
