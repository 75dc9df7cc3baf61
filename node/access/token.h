#ifndef NODE_ACCESS_TOKEN_H
#define NODE_ACCESS_TOKEN_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/users.h"

#include <jansson.h>

/* Tokens that clients use instead of a password, with limited lifetime and scope. A token is a JWT
 * (RFC 7519) signed with Ed25519 by a key of the cluster (docs/decisions/0026-tokens.md). It
 * contains the user, the expiry and the maximum access. The user's rights are checked again for
 * each request, so that a revoked right, a changed password or a removed user takes effect at once.
 *
 * access, as in the token: [{"type": "repository", "name": "a/b", "actions": ["pull", ...]}, ...].
 * An entry without actions was requested but not granted. */

struct catalog_txn;
struct signature_cache;
struct token_key;

constexpr int TOKEN_LIFE_S = 600;
constexpr int TOKEN_SKEW_S = 60; /* Tolerated difference between nodes' clocks. */
constexpr int TOKEN_MAX = 8192;
#define TOKEN_ISSUER "caisson" /* Also the audience: the cluster itself. */

/* Write a signed token. For a client without a login, user is BYTES_LITERAL("anonymous") and
 * revision 0. now_s: seconds since 1970. job: the login's job (node/access/job_key.h), which is
 * included in the token; NULL: none. login_key: the hash of the key that the client logged in with,
 * whose limits and end then hold for the token; empty: none. ERROR_TOO_LARGE: access is too long
 * for a header. */
enum error token_write(const struct token_key *key, struct bytes user, uint64_t revision,
                       struct bytes login_key, json_t *access, json_t *job, uint64_t now_s,
                       struct buffer *out);

/* A parsed and verified token. user (at most ACTOR_MAX bytes) and access are borrowed from claims,
 * which the caller frees (json_decref). */
struct token {
    json_t *claims;
    struct bytes user;
    const json_t *access;
    bool is_anonymous;
    uint64_t revision;          /* The user's. */
    uint64_t ends_ms;           /* From then on it is refused; 0: its end does not count. */
    uint8_t key[KEY_HASH_SIZE]; /* The key that it was made with; zeros: none. */
    bool is_limited;            /* That key may do less than its owner. */
};
/* known: node/access/signature_cache.h, or NULL. ERROR_UNAUTHORIZED: not signed by this cluster,
 * expired, its user has changed since, or the key that it was made with has ended. */
enum error token_read(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                      uint64_t now_s, struct token *out);
/* The same, but it may have expired. It then lasts as long as the key that signed it, which is at
 * least a day (store/catalog/access/token_keys.h). */
enum error token_read_for_upload(struct catalog_txn *txn, struct signature_cache *known,
                                 struct bytes text, uint64_t now_s, struct token *out);

/* Sign claims with a key of the cluster, for texts with an audience of their own
 * (node/access/job_key.h). ERROR_TOO_LARGE: they do not fit into a header. */
enum error token_sign(const struct token_key *key, const json_t *claims, struct buffer *out);
/* The claims of a text that this cluster signed with a key that is still valid, or NULL. known: as
 * above. The caller frees them (json_decref). */
json_t *token_claims(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                     uint64_t now_s);

/* Does access grant the action ("pull", "push", "*") on this resource? */
bool token_covers(const json_t *access, const char *type, struct bytes name, const char *action);
/* Does access have an entry for the resource, even one that grants nothing? */
bool token_names(const json_t *access, const char *type, struct bytes name);

/* Merge a scope requested by a client ("repository:a/b:pull,push") into access, with those of its
 * actions that may() allows. Unknown scopes are ignored. */
typedef bool (*token_may)(void *data, unsigned action, struct bytes repository);
void token_grant(json_t *access, struct bytes scope, token_may may, void *data);

#endif
