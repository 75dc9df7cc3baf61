#include "promotion/evidence/signature.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"

#include <openssl/evp.h>
#include <string.h>

constexpr unsigned PEM_MAX = 16 * 1024;

void signature_make_key(uint8_t private_key[SIGNATURE_KEY_SIZE],
                        uint8_t public_key[SIGNATURE_KEY_SIZE])
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    size_t private_size = SIGNATURE_KEY_SIZE, public_size = SIGNATURE_KEY_SIZE;
    bool is_read;

    CHECK(key != NULL);
    is_read = EVP_PKEY_get_raw_private_key(key, private_key, &private_size) == 1 &&
              EVP_PKEY_get_raw_public_key(key, public_key, &public_size) == 1;
    CHECK(is_read && private_size == SIGNATURE_KEY_SIZE && public_size == SIGNATURE_KEY_SIZE);
    EVP_PKEY_free(key);
}

void signature_sign(const uint8_t private_key[SIGNATURE_KEY_SIZE], struct bytes message,
                    uint8_t out[SIGNATURE_SIZE])
{
    EVP_PKEY *key =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, private_key, SIGNATURE_KEY_SIZE);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    size_t size = SIGNATURE_SIZE;
    bool is_signed;

    CHECK(key != NULL && context != NULL);
    is_signed = EVP_DigestSignInit(context, NULL, NULL, NULL, key) == 1 &&
                EVP_DigestSign(context, out, &size, message.data, message.size) == 1;
    CHECK(is_signed && size == SIGNATURE_SIZE);
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
}

bool signature_is_valid(struct bytes public_key, struct bytes message, struct bytes signature)
{
    EVP_PKEY *key;
    EVP_MD_CTX *context;
    bool is_valid;

    if (public_key.size != SIGNATURE_KEY_SIZE || signature.size != SIGNATURE_SIZE) {
        return false;
    }
    key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, public_key.data, public_key.size);
    context = EVP_MD_CTX_new();
    CHECK(context != NULL);
    is_valid =
        key != NULL && EVP_DigestVerifyInit(context, NULL, NULL, NULL, key) == 1 &&
        EVP_DigestVerify(context, signature.data, signature.size, message.data, message.size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    return is_valid;
}

void signature_key_pem(struct bytes public_key, struct buffer *out)
{
    /* The DER encoding (RFC 8410) up to the key itself is 12 bytes, so it ends with a group of
     * base64. */
    buffer_append_string(out, "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA");
    base64_encode(public_key, out);
    buffer_append_string(out, "\n-----END PUBLIC KEY-----\n");
}

/* Decode the base64 between the two lines of PEM. */
static enum error read_pem(const char *text, struct buffer *der)
{
    const char *at = strstr(text, "-----BEGIN PUBLIC KEY-----");
    const char *end = at == NULL ? NULL : strstr(at, "-----END PUBLIC KEY-----");
    struct buffer letters;
    enum error error;

    if (end == NULL) {
        return ERROR_INVALID;
    }
    buffer_init(&letters, PEM_MAX);
    for (at += strlen("-----BEGIN PUBLIC KEY-----"); at < end; at++) {
        if (strchr(" \t\r\n", *at) == NULL) {
            buffer_append_byte(&letters, (uint8_t)*at);
        }
    }
    error = base64_decode(buffer_view(&letters), BASE64_STANDARD, der);
    buffer_release(&letters);
    return error;
}

bool signature_key_of_pem(struct bytes pem, uint8_t out[SIGNATURE_KEY_SIZE])
{
    /* The DER encoding up to the key itself. */
    static const uint8_t head[] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03,
                                   0x2b, 0x65, 0x70, 0x03, 0x21, 0x00};
    struct buffer der, copy;
    bool is_key;

    buffer_init(&der, PEM_MAX);
    buffer_init(&copy, PEM_MAX);
    buffer_append(&copy, pem);
    is_key = read_pem(buffer_string(&copy), &der) == OK &&
             der.size == sizeof head + SIGNATURE_KEY_SIZE &&
             memcmp(der.data, head, sizeof head) == 0;
    if (is_key) {
        memcpy(out, der.data + sizeof head, SIGNATURE_KEY_SIZE);
    }
    buffer_release(&copy);
    buffer_release(&der);
    return is_key;
}
