#ifndef NODE_API_ACCESS_SIGN_ON_FAILURE_H
#define NODE_API_ACCESS_SIGN_ON_FAILURE_H

#include "base/error.h"

#include <jansson.h>

/* Reports failed single sign-ons. Programs get the error at once. A browser, which navigated to
 * this URL, is sent back to the web page at /#refused, which then asks for the reason. Only that
 * browser gets it: anybody could forge a reason in the URL. */

struct exchange;

/* Answers the exchange. */
void sign_on_answer_failure(struct exchange *exchange, enum error error, const struct reason *why);
/* The reason why this browser's last login failed, returned once; null: none is known. The caller
 * owns it. */
json_t *sign_on_take_failure(struct exchange *exchange);
/* ERROR_DENIED if this browser cannot get a session over this connection. */
enum error sign_on_check_line(const struct exchange *exchange, struct reason *why);

#endif
