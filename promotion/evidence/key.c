#include "promotion/evidence/key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/trust.h"

#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

constexpr int RSA_BITS_MIN = 2048;
constexpr int RSA_BITS_MAX = 8192;
constexpr int SPKI_MAX = 4096;
constexpr int ED25519_SIZE = 32;
constexpr int ECDSA_HALF_MAX = 66;

static const struct curve {
    const char *group, *hash, *algorithm;
    size_t raw_size;
} curves[] = {
    {"prime256v1", "sha256", "ES256", 64},
    {"secp384r1", "sha384", "ES384", 96},
    {"secp521r1", "sha512", "ES512", 132},
};

/* notation's choice of RSA-PSS in JOSE, by the size of the key. */
static const struct {
    int bits;
    const char *hash, *algorithm;
} pss[] = {{2048, "sha256", "PS256"}, {3072, "sha384", "PS384"}, {4096, "sha512", "PS512"}};

/* True for points of small order (RFC 8032, section 5.1.7: cofactor 8): anyone can forge signatures
 * for them that match any message. The sign bit is ignored. */
static bool is_low_order(const uint8_t point[ED25519_SIZE])
{
    static const uint8_t order_8[2][ED25519_SIZE] = {
        {0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b,
         0x76, 0x0d, 0x10, 0x67, 0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39,
         0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac, 0x03, 0x7a},
        {0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4,
         0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5, 0xdf, 0xac, 0x05, 0xd3, 0xc6,
         0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05},
    };
    uint8_t y[ED25519_SIZE];
    bool is_small = true, is_near_p = true;
    size_t i;

    memcpy(y, point, sizeof y);
    y[ED25519_SIZE - 1] &= 0x7f;
    for (i = 1; i < ED25519_SIZE; i++) {
        is_small = is_small && y[i] == 0;
        is_near_p = is_near_p && y[i] == (i == ED25519_SIZE - 1 ? 0x7f : 0xff);
    }
    /* 0, 1, p - 1, p and p + 1. The lowest byte of p, which comes first, is 0xed. */
    return (is_small && y[0] <= 1) || (is_near_p && y[0] >= 0xec && y[0] <= 0xee) ||
           memcmp(y, order_8[0], sizeof y) == 0 || memcmp(y, order_8[1], sizeof y) == 0;
}

static enum error check_ed25519(struct public_key *key, const char *hash, struct reason *why)
{
    uint8_t raw[ED25519_SIZE];
    size_t size = sizeof raw;

    if (hash != NULL) {
        return fail(why, ERROR_INVALID, "an Ed25519 key has no hash of its own; leave hash out");
    }
    if (EVP_PKEY_get_raw_public_key(key->key, raw, &size) != 1 || size != sizeof raw ||
        is_low_order(raw)) {
        return fail(why, ERROR_INVALID, "this Ed25519 key is of small order: anybody can sign");
    }
    key->hash = NULL;
    return OK;
}

static enum error check_ec(struct public_key *key, struct reason *why)
{
    char group[32] = "";
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_pkey(NULL, key->key, NULL);
    bool is_on_curve;

    /* An untrusted key may be of a kind for which OpenSSL has no context. */
    is_on_curve = context != NULL && EVP_PKEY_public_check(context) == 1;
    EVP_PKEY_CTX_free(context);
    if (!is_on_curve || EVP_PKEY_get_group_name(key->key, group, sizeof group, NULL) != 1) {
        return fail(why, ERROR_INVALID, "the EC key is not a point of a named curve");
    }
    for (size_t i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (strcmp(group, curves[i].group) == 0) {
            key->raw_size = curves[i].raw_size;
            return OK;
        }
    }
    return fail(why, ERROR_INVALID, "the curve %s is not taken; use P-256, P-384 or P-521", group);
}

static enum error check_kind(struct public_key *key, const char *hash, struct reason *why)
{
    int bits = EVP_PKEY_get_bits(key->key);

    key->hash = hash == NULL ? "sha256" : hash;
    switch (EVP_PKEY_get_base_id(key->key)) {
    case EVP_PKEY_ED25519:
        return check_ed25519(key, hash, why);
    case EVP_PKEY_EC:
        return check_ec(key, why);
    case EVP_PKEY_RSA:
        if (bits < RSA_BITS_MIN || bits > RSA_BITS_MAX) {
            return fail(why, ERROR_INVALID, "an RSA key of %d bits is not taken; use %d to %d",
                        bits, RSA_BITS_MIN, RSA_BITS_MAX);
        }
        return OK;
    default:
        return fail(why, ERROR_INVALID,
                    "this kind of key is not taken; use ECDSA (P-256, P-384, P-521), RSA or "
                    "Ed25519");
    }
}

/* An untrusted key may need any number of bytes. */
static enum error digest_key(struct public_key *key, struct reason *why)
{
    uint8_t spki[SPKI_MAX], *end = spki;
    int size = i2d_PUBKEY(key->key, NULL);

    if (size <= 0 || size > SPKI_MAX) {
        return fail(why, ERROR_INVALID, "the key cannot be written in %d bytes", SPKI_MAX);
    }
    CHECK(i2d_PUBKEY(key->key, &end) == size);
    digest_of(DIGEST_SHA256, bytes_of(spki, (size_t)size), &key->spki);
    return OK;
}

enum error public_key_open(EVP_PKEY *key, const char *hash, struct public_key *out,
                           struct reason *why)
{
    enum error error;

    *out = (struct public_key){.key = key};
    error = check_kind(out, hash, why);
    if (error == OK) {
        error = digest_key(out, why);
    }
    if (error != OK) {
        public_key_release(out);
    }
    ERR_clear_error();
    return error;
}

void public_key_release(struct public_key *key)
{
    EVP_PKEY_free(key->key);
    *key = (struct public_key){};
}

static const char *natural_hash(const struct public_key *key)
{
    for (size_t i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (key->raw_size == curves[i].raw_size) {
            return curves[i].hash;
        }
    }
    return key->hash;
}

static bool verify(EVP_PKEY *key, const char *hash, bool is_pss, struct bytes message,
                   struct bytes signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *settings;
    bool is_valid;

    CHECK(context != NULL);
    is_valid =
        EVP_DigestVerifyInit_ex(context, &settings, hash, NULL, NULL, key, NULL) == 1 &&
        (!is_pss || (EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) == 1 &&
                     EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST) == 1)) &&
        EVP_DigestVerify(context, signature.data, signature.size, message.data, message.size) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return is_valid;
}

/* Verify a signature that is r and s side by side (JOSE, and DSSE's own examples) instead of
 * DER. */
static bool verify_raw(const struct public_key *key, const char *hash, struct bytes message,
                       struct bytes raw)
{
    ECDSA_SIG *pair = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(raw.data, (int)(raw.size / 2), NULL);
    BIGNUM *s = BN_bin2bn(raw.data + raw.size / 2, (int)(raw.size / 2), NULL);
    uint8_t der[2 * ECDSA_HALF_MAX + 16], *end = der;
    bool is_valid;
    int size;

    CHECK(pair != NULL && r != NULL && s != NULL);
    CHECK(ECDSA_SIG_set0(pair, r, s) == 1);
    size = i2d_ECDSA_SIG(pair, NULL);
    CHECK(size > 0 && (size_t)size <= sizeof der);
    CHECK(i2d_ECDSA_SIG(pair, &end) == size);
    is_valid = verify(key->key, hash, false, message, bytes_of(der, (size_t)size));
    ECDSA_SIG_free(pair);
    return is_valid;
}

static bool verifies_jose(const struct public_key *key, const struct signature_claim *claim)
{
    int bits = EVP_PKEY_get_bits(key->key);
    size_t i;

    for (i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (key->raw_size == curves[i].raw_size) {
            return strcmp(claim->algorithm, curves[i].algorithm) == 0 &&
                   claim->signature.size == key->raw_size &&
                   verify_raw(key, curves[i].hash, claim->message, claim->signature);
        }
    }
    for (i = 0; i < sizeof pss / sizeof pss[0]; i++) {
        if (EVP_PKEY_get_base_id(key->key) == EVP_PKEY_RSA && bits == pss[i].bits) {
            return strcmp(claim->algorithm, pss[i].algorithm) == 0 &&
                   verify(key->key, pss[i].hash, true, claim->message, claim->signature);
        }
    }
    return false;
}

bool public_key_verifies(const struct public_key *key, const struct signature_claim *claim)
{
    if (claim->algorithm != NULL) {
        return verifies_jose(key, claim);
    }
    return verify(key->key, key->hash, false, claim->message, claim->signature) ||
           (key->raw_size != 0 && claim->signature.size == key->raw_size &&
            verify_raw(key, key->hash, claim->message, claim->signature));
}

bool public_key_verifies_either(const struct public_key *key, const struct signature_claim *claim)
{
    struct public_key other = *key;

    if (public_key_verifies(key, claim)) {
        return true;
    }
    other.hash = natural_hash(key);
    return claim->algorithm == NULL && other.hash != key->hash &&
           public_key_verifies(&other, claim);
}
