#ifndef NODE_CLUSTER_ACME_JWS_H
#define NODE_CLUSTER_ACME_JWS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Signing ACME requests (RFC 8555, 6.2), and answering challenges (8.1). Pure. */

constexpr int JWS_THUMBPRINT_SIZE = 43;
constexpr unsigned JWS_TOKEN_MAX = 256;
constexpr unsigned JWS_ID_MAX = 180;

/* url: the request's target. account: the account's URL; NULL: there is none yet, and the header
 * has the key itself. */
struct jws_head {
    const char *url, *nonce, *account;
};

/* Append the bytes in base64url, without padding. */
void jws_encode(struct bytes bytes, struct buffer *out);
/* Append the signed request. key: P-256, PEM. payload: JSON, or empty to read the URL.
 * ERROR_INVALID: the key is not valid, or a text of the head is not UTF-8. */
enum error jws_write(struct bytes key, const struct jws_head *head, struct bytes payload,
                     struct buffer *out, struct reason *why);
/* For authorities that require external account binding (RFC 8555, 7.3.4): the account's key,
 * signed with a secret from them, in base64 or base64url. url: the one for new accounts. The caller
 * frees *out. May return ERROR_INVALID. */
enum error jws_bind(struct bytes key, const char *url, const char *secret_id, struct bytes secret,
                    json_t **out, struct reason *why);
/* The key's thumbprint (RFC 7638): the answer to a challenge is "<token>.<thumbprint>". */
enum error jws_thumbprint(struct bytes key, char out[JWS_THUMBPRINT_SIZE + 1], struct reason *why);
/* The id by which an authority knows the first certificate of the PEM text (RFC 9773, 4.1); "": it
 * has none. */
void jws_certificate_id(struct bytes certificate, char out[JWS_ID_MAX]);
/* True if it can be the token of a challenge. Other texts are never echoed in an answer. */
bool jws_token_is_valid(struct bytes token);

#endif
