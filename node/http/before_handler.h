#ifndef NODE_HTTP_BEFORE_HANDLER_H
#define NODE_HTTP_BEFORE_HANDLER_H

#include "base/error.h"

/* Runs between the check of a caller's rights and the route's handler. Refuses requests that are
 * never possible, whatever the rights, and first determines the owner of a name if necessary
 * (http_listener_options.settle). */

struct exchange;

/* The caller may use the route: refuse, settle, or call the handler. */
void exchange_handle(struct exchange *exchange);
/* Continue after http_listener_options.settle: determine the route's repository again, check
 * whether the caller may use it, then continue. */
void exchange_go_on(struct exchange *exchange);
/* Has the request already continued in that way? */
bool exchange_is_settled(const struct exchange *exchange);
/* Like exchange_go_on(), for a route whose name has changed its meaning. What its handler has
 * stored is dropped; if that has asked for the body, the answer is 503. */
void exchange_start_over(struct exchange *exchange);
/* Destroys what the handler has stored with exchange_set_data(). */
void exchange_drop_data(struct exchange *exchange);
/* Runs the handler again after a wait (node/http/waits.h), if the caller's login and rights still
 * count. Otherwise refuses the request. */
void exchange_repeat(struct exchange *exchange);
/* The caller may not use the route's repository. Answer that, unless the name means another one
 * once this node has caught up. */
void exchange_refuse(struct exchange *exchange, enum error error, struct reason *why);
/* Has a name in the request come to mean another repository while the handler waited? True: 503 was
 * answered, so that the client sends the request again. */
bool exchange_refuses_old_names(struct exchange *exchange);

#endif
