/* A sealed text: 12 random bytes (the nonce), the encrypted text, 16 bytes (the tag). Random nonces
 * are safe for 2^32 texts under one key. */

#include "base/tls/seal.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/random.h"

#include <limits.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

constexpr int NONCE_SIZE = 12;
constexpr int TAG_SIZE = 16;

void seal_key_make(struct bytes secret, const char *purpose, uint8_t key[SEAL_KEY_SIZE])
{
    password_mac(secret, bytes_of_string(purpose), key);
}

void seal_close(const uint8_t key[SEAL_KEY_SIZE], struct bytes plain, struct buffer *out)
{
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    uint8_t nonce[NONCE_SIZE], tag[TAG_SIZE];
    uint8_t *text;
    int n = 0;

    PRE(plain.size < INT_MAX);
    CHECK(context != NULL);
    random_bytes(nonce, sizeof nonce);
    CHECK(EVP_EncryptInit_ex(context, EVP_aes_256_gcm(), NULL, key, nonce) == 1);
    text = memory_alloc(plain.size + 1);
    CHECK(EVP_EncryptUpdate(context, text, &n, plain.data, (int)plain.size) == 1 &&
          (size_t)n == plain.size);
    CHECK(EVP_EncryptFinal_ex(context, text + n, &n) == 1 && n == 0);
    CHECK(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, tag) == 1);
    buffer_append(out, bytes_of(nonce, sizeof nonce));
    buffer_append(out, bytes_of(text, plain.size));
    buffer_append(out, bytes_of(tag, sizeof tag));
    free(text);
    EVP_CIPHER_CTX_free(context);
}

enum error seal_open(const uint8_t key[SEAL_KEY_SIZE], struct bytes sealed, struct buffer *out)
{
    EVP_CIPHER_CTX *context;
    uint8_t tag[TAG_SIZE];
    struct bytes text;
    uint8_t *plain;
    bool is_good;
    int n = 0;

    if (sealed.size < SEAL_EXTRA || sealed.size > INT_MAX) {
        return ERROR_INVALID;
    }
    text = bytes_slice(sealed, NONCE_SIZE, sealed.size - SEAL_EXTRA);
    memcpy(tag, sealed.data + sealed.size - TAG_SIZE, TAG_SIZE);
    context = EVP_CIPHER_CTX_new();
    CHECK(context != NULL);
    plain = memory_alloc(text.size + 1);
    CHECK(EVP_DecryptInit_ex(context, EVP_aes_256_gcm(), NULL, key, sealed.data) == 1);
    CHECK(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, TAG_SIZE, tag) == 1);
    CHECK(EVP_DecryptUpdate(context, plain, &n, text.data, (int)text.size) == 1);
    is_good = EVP_DecryptFinal_ex(context, plain + n, &n) == 1;
    if (is_good) {
        buffer_append(out, bytes_of(plain, text.size));
    }
    memory_wipe(plain, text.size);
    free(plain);
    EVP_CIPHER_CTX_free(context);
    return is_good ? OK : ERROR_INVALID;
}
