#ifndef NODE_HTTP_SESSION_H
#define NODE_HTTP_SESSION_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/login_trail.h"

/* The session of a browser (node/access/session.h) in a request and its answer. */

struct exchange;
struct session_login;

/* Does the request have a session, valid or not? */
bool session_is_given(const struct exchange *exchange);
/* ERROR_NOT_FOUND: there is none. ERROR_UNAUTHORIZED: it is not valid, or no longer. */
enum error session_of(const struct exchange *exchange, struct session_login *out);
/* Begin a session for an authenticated user, with the following answer, and note the login for the
 * audit trail. False: an error was answered. */
bool session_start(struct exchange *exchange, struct bytes user, enum login_event how,
                   struct session_login *out);
/* Extend the session if it is time. */
void session_renew(struct exchange *exchange, struct session_login *session);
/* Remove the session from the browser. */
void session_clear(struct exchange *exchange);
/* Did a page send the request, rather than a person who typed a URL? Then a 401 must not make the
 * browser ask for a password itself. */
bool session_is_of_page(const struct exchange *exchange);

#endif
