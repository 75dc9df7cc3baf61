#ifndef NODE_HTTP_CHALLENGE_H
#define NODE_HTTP_CHALLENGE_H

#include "base/bytes.h"

struct exchange;

/* This registry's host as used by the client, "registry.example:5000", for URLs in an answer. It
 * only has characters of hosts; if the client sent others, it is the port's own address. */
struct bytes exchange_host(const struct exchange *exchange);

/* Does the request list repositories? Tokens have a separate scope for that. */
bool exchange_lists_names(const struct exchange *exchange);
/* Is the request for /v2/ itself, or for a list of repositories? Without a login, these need an
 * anonymous token, so that a client which has a login gets a 401 first, and uses that login. */
bool exchange_is_entrance(const struct exchange *exchange);
/* Does the port ask all clients of /v2/ for tokens (the setting token_login)? */
bool exchange_has_token_login(const struct exchange *exchange);
/* Set WWW-Authenticate, for a 401. */
void exchange_challenge(struct exchange *exchange);

#endif
