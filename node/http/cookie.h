#ifndef NODE_HTTP_COOKIE_H
#define NODE_HTTP_COOKIE_H

#include "base/bytes.h"

/* Cookies of this registry's pages. Over TLS, names get the prefix __Host-, so that browsers accept
 * these cookies from nobody else, and the attribute Secure. Plain HTTP is only for pages on the
 * reader's own machine. */

struct exchange;

/* May a cookie be set? Not over plain HTTP from another machine. */
bool cookie_is_safe(const struct exchange *exchange);
/* name: without the prefix. False: the request has no such cookie. */
bool cookie_read(const struct exchange *exchange, const char *name, struct bytes *value);
/* Set a cookie with the answer. is_strict: browsers only send it back from this registry's own
 * pages, not from links on others. seconds: its lifetime; 0 removes it. */
void cookie_set(struct exchange *exchange, const char *name, struct bytes value, bool is_strict,
                unsigned seconds);

#endif
