#ifndef NODE_EVENTS_WEBHOOK_SIGN_H
#define NODE_EVENTS_WEBHOOK_SIGN_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/operator_file.h"

/* Webhook signatures as defined by Standard Webhooks: HMAC-SHA256 over "id.timestamp.body". */

constexpr int WEBHOOK_SECRET_MAX = 256;
constexpr int WEBHOOK_SIGNATURE_MAX = 128; /* "v1," and 44 characters of base64, once or twice. */
constexpr int WEBHOOK_TOKEN_SIZE = 64;
constexpr int WEBHOOK_HEADER_MAX = 384; /* Also for one that has the secret itself. */

/* The libraries of Standard Webhooks take a secret in base64, with or without the prefix "whsec_";
 * some also let a receiver use the text itself as the key. So a text without "whsec_" that is valid
 * base64 stands for two keys, and each message is signed with both. */
struct webhook_secret {
    struct buffer key;
    struct buffer decoded; /* The second key; empty: there is only one. */
    struct buffer text;    /* As it stands in the file. */
};

/* Starts to read the file name in directory, the setting webhook_secrets. Read it for each use, so
 * that it can be rotated. ERROR_NOT_FOUND, without a callback: the directory is not set (""). */
enum error webhook_file_read(uv_loop_t *loop, struct file_read *read, const char *directory,
                             const char *name, size_t limit, file_read_cb cb, struct reason *why);
/* Takes the secret from the copy of the file name. webhook_secret_release() out even after an
 * error, which is that of the copy or ERROR_INVALID. */
enum error webhook_secret_parse(const struct file_copy *file, const char *name,
                                struct webhook_secret *out, struct reason *why);
void webhook_secret_release(struct webhook_secret *secret);
/* The value of webhook-signature. */
void webhook_sign(const struct webhook_secret *secret, const char *id, uint64_t time_s,
                  struct bytes body, char out[WEBHOOK_SIGNATURE_MAX]);
/* The headers webhook-id, webhook-timestamp and webhook-signature, as "Name: value". Without a
 * secret (NULL), the last one is empty. */
void webhook_headers(const struct webhook_secret *secret, const char *id, uint64_t time_s,
                     struct bytes body, char out[3][WEBHOOK_HEADER_MAX]);
/* The header "X-Signature: sha256=HEX" that Flux checks: the HMAC of the body alone, with the
 * secret's text as the key. */
void webhook_body_signature(const struct webhook_secret *secret, struct bytes body,
                            char out[WEBHOOK_HEADER_MAX]);
/* The token that proves that a callback answers this request. */
void webhook_token(const struct webhook_secret *secret, const char *id,
                   char out[WEBHOOK_TOKEN_SIZE + 1]);

#endif
