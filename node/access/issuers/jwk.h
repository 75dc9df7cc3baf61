#ifndef NODE_ACCESS_ISSUERS_JWK_H
#define NODE_ACCESS_ISSUERS_JWK_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Key sets of issuers (RFC 7517), and verifying with their keys. The key decides on the algorithm,
 * never the token alone. */

#define JWK_ALGORITHMS "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512 or EdDSA"
/* Can any key verify the algorithm that a token names? */
bool jwk_supports(const char *algorithm);

constexpr size_t JWK_SET_MAX = 256 * 1024; /* As published, with certificates. */
constexpr int JWK_KEYS_MAX = 64;
constexpr int JWK_ID_MAX = 256;

/* Read a published set, and keep only the parts needed for checking: {"keys": [...]} with the
 * public parts of the usable keys. The caller frees it. ERROR_INVALID: not a key set, or without a
 * usable key. */
enum error jwk_set_read(struct bytes text, json_t **out, struct reason *why);
/* The key with this id, or the only key if id is empty; NULL if there is none. Borrowed from
 * set. */
const json_t *jwk_set_find(const json_t *set, struct bytes id);

/* A key that is ready to verify. Making one takes longer than a signature. */
struct jwk_ready;
/* jwk: from a set made by jwk_set_read(), which has checked the key's strength. NULL if it is not a
 * key. The caller releases the result. */
struct jwk_ready *jwk_open(const json_t *jwk);
void jwk_release(struct jwk_ready *key);
/* True if this key signed the message. algorithm: the one named in the token. Any thread may call
 * it. */
bool jwk_verifies(const struct jwk_ready *key, const char *algorithm, struct bytes message,
                  struct bytes signature);

/* Recently used keys, for all workers. label: identifies the key and the version of its set, at
 * most JWK_LABEL_MAX bytes. */
constexpr int JWK_LABEL_MAX = 400;
struct jwk_cache;
struct jwk_cache *jwk_cache_open(void);
void jwk_cache_close(struct jwk_cache *cache);
/* NULL if there is none. Release the result. */
struct jwk_ready *jwk_cache_find(struct jwk_cache *cache, struct bytes label);
void jwk_cache_keep(struct jwk_cache *cache, struct bytes label, struct jwk_ready *key);

#endif
