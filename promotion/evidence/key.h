#ifndef PROMOTION_EVIDENCE_KEY_H
#define PROMOTION_EVIDENCE_KEY_H

#include "base/digest.h"
#include "base/error.h"

#include <openssl/evp.h>

/* Public keys, and verifying signatures with them. Only the kind of the key selects the algorithm,
 * never data that came with a signature. */

struct signature_claim;

struct public_key {
    EVP_PKEY *key;
    const char *hash; /* NULL: Ed25519. */
    size_t raw_size;  /* The size of r and s side by side, in bytes; 0: not ECDSA. */
    struct digest spki;
};

/* Take ownership of key, even on error, and check its kind and strength. hash: the one that the
 * trust names, or NULL. May return ERROR_INVALID. */
enum error public_key_open(EVP_PKEY *key, const char *hash, struct public_key *out,
                           struct reason *why);
void public_key_release(struct public_key *key);
bool public_key_verifies(const struct public_key *key, const struct signature_claim *claim);
/* The same, but also accept the hash that matches the size of the key, such as "sha384" for P-384:
 * older versions of cosign always use SHA-256, newer ones the matching hash. Both are strong
 * enough. */
bool public_key_verifies_either(const struct public_key *key, const struct signature_claim *claim);

#endif
