#ifndef NODE_REMOTES_UPSTREAM_TOKEN_URL_H
#define NODE_REMOTES_UPSTREAM_TOKEN_URL_H

/* What a token service is asked for. A repository may be one of the LOGIN_ names of login.h. */

struct challenge;

constexpr int TOKEN_SCOPE_MAX = 4096;

/* The scope that a token has unless the registry asks for more. */
void token_usual_scope(const char *repository, char out[TOKEN_SCOPE_MAX]);
/* REALM?service=...&scope=...; the caller frees it. scope: one more than the usual, or NULL.
 * Returns NULL if the realm is not a URL. */
char *token_url(const struct challenge *challenge, const char *repository, const char *scope);

#endif
