#ifndef NODE_ACCESS_SIGNATURE_CACHE_H
#define NODE_ACCESS_SIGNATURE_CACHE_H

#include "base/bytes.h"

/* Caches which tokens have a valid signature. Clients send the same token with each request, and
 * checking its signature takes several times as long as the rest of the request. Only the signature
 * is cached: the caller still checks the token's key, user and time. One per node; thread-safe. */

struct signature_cache;

struct signature_cache *signature_cache_open(void);
void signature_cache_close(struct signature_cache *cache);

/* The signature is the last part of text, in base64url after a dot, and covers the text before that
 * dot. cache may be NULL. */
bool signature_cache_verify(struct signature_cache *cache, struct bytes public_key,
                            struct bytes text);

#endif
