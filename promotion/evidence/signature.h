#ifndef PROMOTION_EVIDENCE_SIGNATURE_H
#define PROMOTION_EVIDENCE_SIGNATURE_H

#include "base/bytes.h"

/* Ed25519 (RFC 8032): raw keys and signatures. */

constexpr int SIGNATURE_KEY_SIZE = 32; /* The size of a private or a public key, in bytes. */
constexpr int SIGNATURE_SIZE = 64;

/* Make a key pair. For the proposer of a command, never in apply. */
void signature_make_key(uint8_t private_key[SIGNATURE_KEY_SIZE],
                        uint8_t public_key[SIGNATURE_KEY_SIZE]);
void signature_sign(const uint8_t private_key[SIGNATURE_KEY_SIZE], struct bytes message,
                    uint8_t out[SIGNATURE_SIZE]);
/* False, too, for keys and signatures of other sizes. */
bool signature_is_valid(struct bytes public_key, struct bytes message, struct bytes signature);
/* Append a public key as PEM. */
void signature_key_pem(struct bytes public_key, struct buffer *out);
/* Read a public key from PEM. False: the text has none, or one of another kind. */
[[nodiscard]] bool signature_key_of_pem(struct bytes pem, uint8_t out[SIGNATURE_KEY_SIZE]);

#endif
