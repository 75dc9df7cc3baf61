#ifndef BASE_SHA256_H
#define BASE_SHA256_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct digest;

#define SHA256_SIZE 32

/* SHA-256 of the parts, concatenated. Allocates nothing: for many small inputs. For all others use
 * base/digest.h. */
void sha256_of(const struct bytes *parts, size_t n, uint8_t out[SHA256_SIZE]);

/* A running hash that is plain data, unlike a hasher: it can be copied, and saved in a file. */
struct sha256 {
    uint32_t context[28]; /* Private. */
};

void sha256_init(struct sha256 *hash);
void sha256_update(struct sha256 *hash, struct bytes bytes);
/* The digest of the bytes so far; hashing can continue. */
void sha256_peek(const struct sha256 *hash, struct digest *out);
/* For a hash of size bytes that was read from a file: are the functions above safe to call? */
bool sha256_is_usable(const struct sha256 *hash, uint64_t size);

#endif
