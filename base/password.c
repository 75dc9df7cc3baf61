#include "base/password.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

constexpr int SCRYPT_N = 16384;
constexpr int SCRYPT_R = 8;
constexpr int SCRYPT_P = 1;
constexpr unsigned SCRYPT_MEMORY = 64 * 1024 * 1024;

enum error password_hash(struct bytes password, const uint8_t salt[PASSWORD_SALT_SIZE],
                         uint8_t hash[PASSWORD_HASH_SIZE])
{
    if (password.size == 0 || password.size > PASSWORD_SIZE_MAX) {
        return ERROR_INVALID;
    }
    CHECK(EVP_PBE_scrypt((const char *)password.data, password.size, salt, PASSWORD_SALT_SIZE,
                         SCRYPT_N, SCRYPT_R, SCRYPT_P, SCRYPT_MEMORY, hash,
                         PASSWORD_HASH_SIZE) == 1);
    return OK;
}

bool password_hash_equal(const uint8_t a[PASSWORD_HASH_SIZE], const uint8_t b[PASSWORD_HASH_SIZE])
{
    return CRYPTO_memcmp(a, b, PASSWORD_HASH_SIZE) == 0;
}

bool password_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && CRYPTO_memcmp(a.data, b.data, a.size) == 0;
}

void password_mac(struct bytes key, struct bytes text, uint8_t mac[32])
{
    unsigned size = 32;

    CHECK(HMAC(EVP_sha256(), key.data, (int)key.size, text.data, text.size, mac, &size) != NULL);
    POST(size == 32);
}
