#ifndef NODE_HTTP_HEAD_H
#define NODE_HTTP_HEAD_H

#include "base/bytes.h"
#include "base/error.h"

/* The strict check of a request's head, before llhttp parses it: refuses everything that two
 * servers in a row could interpret differently (RFC 9112, section 11.2). */

/* The first CRLF; NULL: there is none. */
const uint8_t *http_line_end(struct bytes text);
/* head: complete lines that end with CRLF, including the empty one. ERROR_INVALID; ERROR_TOO_LARGE
 * with *status 431. */
enum error http_head_check(struct bytes head, unsigned *status, struct reason *why);

/* Does the client use another protocol than HTTP/1.1? Returns a message for it, and the protocol in
 * *name; NULL: these bytes do not show that. */
[[nodiscard]] const char *http_other_protocol(struct bytes start, const char **name);

#endif
