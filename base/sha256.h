#ifndef BASE_SHA256_H
#define BASE_SHA256_H

#include <stddef.h>
#include <stdint.h>

struct bytes;

constexpr int SHA256_SIZE = 32;

/* SHA-256 of the parts, concatenated. For digests, use base/digest.h. */
void sha256_of(const struct bytes *parts, size_t n, uint8_t out[SHA256_SIZE]);

#endif
