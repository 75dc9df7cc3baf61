/* OpenSSL's EVP allocates, clears and frees for every digest, which takes longer than hashing some
 * hundred bytes does. The functions below EVP are deprecated since 3.0 but run the same code; if
 * they are ever removed, use digest_of() over a copy of the parts. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "base/sha256.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include <assert.h>
#include <openssl/sha.h>
#include <string.h>

void sha256_of(const struct bytes *parts, size_t n, uint8_t out[SHA256_SIZE])
{
    SHA256_CTX context;
    bool is_done = SHA256_Init(&context) == 1;

    for (size_t i = 0; i < n; i++) {
        is_done = is_done && SHA256_Update(&context, parts[i].data, parts[i].size) == 1;
    }
    CHECK(is_done && SHA256_Final(out, &context) == 1);
}

static_assert(sizeof(struct sha256) == sizeof(SHA256_CTX), "it holds OpenSSL's context");

static SHA256_CTX copy_of(const struct sha256 *hash)
{
    SHA256_CTX copy;

    memcpy(&copy, hash, sizeof copy);
    return copy;
}

void sha256_init(struct sha256 *hash)
{
    CHECK(SHA256_Init((void *)hash) == 1);
}

void sha256_update(struct sha256 *hash, struct bytes bytes)
{
    CHECK(SHA256_Update((void *)hash, bytes.data, bytes.size) == 1);
}

void sha256_peek(const struct sha256 *hash, struct digest *out)
{
    SHA256_CTX copy = copy_of(hash);

    *out = (struct digest){.algorithm = DIGEST_SHA256, .size = SHA256_SIZE};
    CHECK(SHA256_Final(out->raw, &copy) == 1);
}

bool sha256_is_usable(const struct sha256 *hash, uint64_t size)
{
    return copy_of(hash).num == size % SHA256_CBLOCK && copy_of(hash).md_len == SHA256_SIZE;
}
