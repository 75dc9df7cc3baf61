#ifndef NODE_ACCESS_ISSUERS_JWT_H
#define NODE_ACCESS_ISSUERS_JWT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Tokens of issuers: JWTs (RFC 7519) in the compact form, signed. Pure. */

constexpr size_t JWT_MAX = 240 * 1024; /* 1,000 groups with names of 175 bytes. */
constexpr int JWT_SKEW_S =
    60; /* Tolerated difference between an issuer's clock and the members'. */

/* A parsed token. Trust nothing in it before checking its signature (jwk_verifies()). */
struct jwt {
    json_t *header, *claims;
    const char *algorithm; /* In header. */
    struct bytes key_id;   /* In header; empty: none. */
    struct bytes message;  /* The signed part of the text, borrowed. */
    struct buffer signature;
};

/* True if a password looks like a token. */
bool jwt_is_one(struct bytes text);
/* ERROR_INVALID: malformed, over JWT_MAX, or with a critical extension. Release it even then. */
enum error jwt_read(struct bytes text, struct jwt *out, struct reason *why);
void jwt_release(struct jwt *jwt);

/* The required purpose of a token. */
struct jwt_purpose {
    const char *audience; /* Ours. */
    const char *nonce;    /* For logins; NULL: not required. */
    bool is_login;        /* For logins, the audience may include others if azp names us. */
    uint64_t now_s;
};
/* ERROR_UNAUTHORIZED: it is for another service or login, expired, not valid yet, or without an
 * expiry. */
enum error jwt_check(const json_t *claims, const struct jwt_purpose *purpose, struct reason *why);
/* Is this one of its audiences? */
bool jwt_is_for(const json_t *claims, const char *audience);
/* From when on jwt_check() refuses claims that it has accepted. */
uint64_t jwt_ends_ms(const json_t *claims);

#endif
