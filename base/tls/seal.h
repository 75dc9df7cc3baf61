#ifndef BASE_TLS_SEAL_H
#define BASE_TLS_SEAL_H

#include "base/bytes.h"
#include "base/error.h"

/* Sealed texts: AES-256-GCM under a key that is derived from a secret for one purpose. Nobody can
 * read or change them without the secret, and a text sealed for one purpose does not open for
 * another. Any thread. */

constexpr int SEAL_KEY_SIZE = 32;
constexpr int SEAL_EXTRA = 28; /* Sealing makes a text longer by this. */

/* The secret is not empty. */
void seal_key_make(struct bytes secret, const char *purpose, uint8_t key[SEAL_KEY_SIZE]);
/* Append the sealed text to out. */
void seal_close(const uint8_t key[SEAL_KEY_SIZE], struct bytes plain, struct buffer *out);
/* Append the plain text to out. ERROR_INVALID, with out unchanged: it was sealed with another key,
 * or altered. */
enum error seal_open(const uint8_t key[SEAL_KEY_SIZE], struct bytes sealed, struct buffer *out);

#endif
