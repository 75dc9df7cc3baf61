#ifndef NODE_HTTP_RESPONSE_H
#define NODE_HTTP_RESPONSE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Answers to a request: complete, or in pieces. */

struct connection;
struct exchange;
struct oci_error;

/* Set the headers first, then answer. Values with control bytes are omitted (and logged). */
[[gnu::format(printf, 3, 4)]]
void exchange_set_header(struct exchange *exchange, const char *name, const char *format, ...);

/* Let clients and proxies cache this answer for a year: for content by its digest. If a login was
 * needed, only that client may cache it: some proxies would otherwise serve it to everybody. */
void exchange_set_lasting(struct exchange *exchange);
/* The answer is pushed content: browsers should save it as a file, not show it as a page of this
 * registry. All other answers get a policy that keeps them out of frames, unless the handler sets
 * one. */
void exchange_set_pushed(struct exchange *exchange);

/* Complete answers. Content-Length and the common headers are added; HEAD sends no body. */
void exchange_answer(struct exchange *exchange, unsigned status, const char *content_type,
                     struct bytes body);
void exchange_answer_json(struct exchange *exchange, unsigned status, json_t *value_taken);
/* The two halves of exchange_answer_json(). The first initializes out, and may run on any thread.
 * The second answers with 500 if the text was too large. */
void response_write_json(const struct exchange *exchange, json_t *value_taken, struct buffer *out);
void exchange_answer_json_text(struct exchange *exchange, unsigned status,
                               const struct buffer *text);
/* Initializes a buffer with the limit of such a text, for a caller that writes it in parts. */
void response_init_json(struct buffer *out);
/* {"errors":[{code,message,detail}]} with the status for the code (node/http/error.h). */
void exchange_fail(struct exchange *exchange, enum error error, const struct reason *why);
/* The same with a given status, code and detail (NULL: the usual one). */
void exchange_fail_with(struct exchange *exchange, const struct oci_error *answer,
                        json_t *detail_taken, const char *text);
/* 503: the client may retry after this many seconds; 0: after one. */
void exchange_fail_later(struct exchange *exchange, unsigned seconds, const struct reason *why);
/* An error whose reason has the name of its code. */
[[gnu::format(printf, 5, 6)]]
void exchange_fail_as(struct exchange *exchange, unsigned status, const char *code,
                      json_t *detail_taken, const char *format, ...);
/* An answer in pieces: start (length -1: chunked), write while exchange_queued() is small, end. */
void exchange_start(struct exchange *exchange, unsigned status, const char *content_type,
                    int64_t length);
void exchange_write(struct exchange *exchange, struct bytes piece);
/* The same as start, one write and end; a small body leaves together with the head. */
void exchange_send(struct exchange *exchange, unsigned status, const char *content_type,
                   struct bytes body);
size_t exchange_queued(const struct exchange *exchange);
/* Call before start: may this many bytes wait in memory until the client receives them? False: too
 * many are waiting, and the request was put off (node/http/waits.h). Complete answers check this
 * themselves. */
[[nodiscard]] bool exchange_make_room(struct exchange *exchange, size_t size);
/* Call cb once when the queue is empty (soon, if it already is), or the exchange is gone; never
 * before this returns. */
void exchange_on_drained(struct exchange *exchange, void (*cb)(struct exchange *exchange));
void exchange_end(struct exchange *exchange);
/* Is the response complete, or the client gone? */
bool exchange_has_ended(const struct exchange *exchange);

/* Call after start if the answer cannot be completed: cuts the connection. */
void exchange_abort(struct exchange *exchange);

/* Was this URL opened in a browser? Browsers accept HTML. */
bool exchange_wants_page(const struct exchange *exchange);
/* Is it a request to the registry's API? */
bool exchange_is_v2(const struct exchange *exchange);
/* A raw error answer for a connection without an exchange; always with Connection: close. */
void response_refuse(struct connection *connection, unsigned status, const char *code,
                     const char *text);
void response_log(const struct exchange *exchange);

#endif
