/* OpenSSL's EVP allocates, clears and frees for every digest, which takes longer than hashing some
 * hundred bytes does. The functions below EVP are deprecated since 3.0 but run the same code. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "base/sha256.h"

#include "base/assert.h"
#include "base/bytes.h"

#include <openssl/sha.h>

void sha256_of(const struct bytes *parts, size_t n, uint8_t out[SHA256_SIZE])
{
    SHA256_CTX context;
    bool is_done = SHA256_Init(&context) == 1;

    for (size_t i = 0; i < n; i++) {
        is_done = is_done && SHA256_Update(&context, parts[i].data, parts[i].size) == 1;
    }
    CHECK(is_done && SHA256_Final(out, &context) == 1);
}
