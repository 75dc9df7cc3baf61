#include "node/access/issuers/jwk.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/trust.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr int PART_MAX = 1024;  /* Bytes of a modulus: RSA of 8,192 bits. */
constexpr int EXPONENT_MAX = 8; /* Large exponents make checking signatures slow. */
constexpr int HALF_MAX = 66;    /* Bytes of a coordinate: P-521. */
constexpr int ED25519_SIZE = 32;

/* A kind of key. */
struct kind {
    const char *type, *curve;
    size_t half; /* For an EC key, the size of one coordinate in bytes. */
    EVP_PKEY *(*make)(const struct kind *kind, const json_t *jwk);
};

/* --- one key ---------------------------------------------------------------------------------- */

static bool take_part(const json_t *jwk, const char *name, size_t most, struct buffer *out)
{
    buffer_init(out, most);
    return base64_decode(json_member_bytes(jwk, name), BASE64_URL, out) == OK && out->size > 0;
}

static EVP_PKEY *key_from(const char *kind, OSSL_PARAM_BLD *build)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, kind, NULL);
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(build);
    EVP_PKEY *key = NULL;

    CHECK(context != NULL && parameters != NULL);
    if (EVP_PKEY_fromdata_init(context) != 1 ||
        EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters) != 1) {
        key = NULL;
    }
    OSSL_PARAM_free(parameters);
    EVP_PKEY_CTX_free(context);
    return key;
}

static EVP_PKEY *rsa_key(const struct kind *kind, const json_t *jwk)
{
    struct buffer n, e;
    EVP_PKEY *key = NULL;
    bool has_n = take_part(jwk, "n", PART_MAX, &n), has_e = take_part(jwk, "e", EXPONENT_MAX, &e);

    if (has_n && has_e) {
        OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
        BIGNUM *modulus = BN_bin2bn(n.data, (int)n.size, NULL);
        BIGNUM *exponent = BN_bin2bn(e.data, (int)e.size, NULL);

        CHECK(build != NULL && modulus != NULL && exponent != NULL);
        /* With the exponent 1, anyone can sign. */
        if (BN_is_odd(exponent) && !BN_is_one(exponent) && BN_is_odd(modulus)) {
            CHECK(OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, modulus) == 1 &&
                  OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, exponent) == 1);
            key = key_from(kind->type, build);
        }
        OSSL_PARAM_BLD_free(build);
        BN_free(modulus);
        BN_free(exponent);
    }
    buffer_release(&n);
    buffer_release(&e);
    return key;
}

static EVP_PKEY *ec_key(const struct kind *kind, const json_t *jwk)
{
    struct buffer x, y;
    uint8_t point[1 + 2 * HALF_MAX] = {4};
    size_t half = kind->half;
    EVP_PKEY *key = NULL;
    bool has_x = take_part(jwk, "x", half, &x), has_y = take_part(jwk, "y", half, &y);

    if (has_x && has_y) {
        OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();

        CHECK(build != NULL);
        /* Some issuers leave out leading zeros, which half of all coordinates on P-521 have. */
        memcpy(point + 1 + half - x.size, x.data, x.size);
        memcpy(point + 1 + 2 * half - y.size, y.data, y.size);
        CHECK(OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, kind->curve, 0) ==
                  1 &&
              OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point,
                                               1 + 2 * half) == 1);
        key = key_from(kind->type, build);
        OSSL_PARAM_BLD_free(build);
    }
    buffer_release(&x);
    buffer_release(&y);
    return key;
}

static EVP_PKEY *ed25519_key(const struct kind *kind, const json_t *jwk)
{
    struct buffer x;
    EVP_PKEY *key = NULL;

    if (take_part(jwk, "x", ED25519_SIZE, &x)) {
        key = EVP_PKEY_new_raw_public_key_ex(NULL, kind->curve, NULL, x.data, x.size);
    }
    buffer_release(&x);
    return key;
}

enum { KIND_RSA, KIND_P256, KIND_P384, KIND_P521, KIND_ED25519 };

static const struct kind kinds[] = {
    [KIND_RSA] = {"RSA", NULL, 0, rsa_key},
    [KIND_P256] = {"EC", "P-256", 32, ec_key},
    [KIND_P384] = {"EC", "P-384", 48, ec_key},
    [KIND_P521] = {"EC", "P-521", HALF_MAX, ec_key},
    [KIND_ED25519] = {"OKP", "Ed25519", 0, ed25519_key},
};

/* The names are those of RFC 7518 and RFC 9864. Keep JWK_ALGORITHMS in step. */
static const struct algorithm {
    const char *name, *hash;
    unsigned kind;
    bool is_pss;
} algorithms[] = {
    {"RS256", "sha256", KIND_RSA, false},   {"RS384", "sha384", KIND_RSA, false},
    {"RS512", "sha512", KIND_RSA, false},   {"PS256", "sha256", KIND_RSA, true},
    {"PS384", "sha384", KIND_RSA, true},    {"PS512", "sha512", KIND_RSA, true},
    {"ES256", "sha256", KIND_P256, false},  {"ES384", "sha384", KIND_P384, false},
    {"ES512", "sha512", KIND_P521, false},  {"EdDSA", NULL, KIND_ED25519, false},
    {"Ed25519", NULL, KIND_ED25519, false},
};

static const struct algorithm *algorithm_of(const char *name)
{
    for (size_t i = 0; i < sizeof algorithms / sizeof algorithms[0]; i++) {
        if (strcmp(algorithms[i].name, name) == 0) {
            return &algorithms[i];
        }
    }
    return NULL;
}

bool jwk_supports(const char *algorithm)
{
    return algorithm_of(algorithm) != NULL;
}

static bool is_text(const json_t *object, const char *name, const char *text)
{
    return bytes_equal_string(json_member_bytes(object, name), text);
}

static const struct kind *kind_of(const json_t *jwk)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (is_text(jwk, "kty", kinds[i].type) &&
            (kinds[i].curve == NULL || is_text(jwk, "crv", kinds[i].curve))) {
            return &kinds[i];
        }
    }
    return NULL;
}

static bool kind_has(const struct kind *kind, const char *name)
{
    const struct algorithm *algorithm = algorithm_of(name);

    return algorithm != NULL && &kinds[algorithm->kind] == kind;
}

/* Also checks the key's strength. Returns false if the key is of no use here. */
static bool open_key(const json_t *jwk, struct public_key *out)
{
    const struct kind *kind = kind_of(jwk);
    EVP_PKEY *key = kind != NULL ? kind->make(kind, jwk) : NULL;
    struct reason why;

    ERR_clear_error();
    return key != NULL && public_key_open(key, NULL, out, &why) == OK;
}

static bool verifies_pss(EVP_PKEY *key, const char *hash, struct bytes message,
                         struct bytes signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *settings;
    bool is_valid;

    CHECK(context != NULL);
    is_valid =
        EVP_DigestVerifyInit_ex(context, &settings, hash, NULL, NULL, key, NULL) == 1 &&
        EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) == 1 &&
        EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST) == 1 &&
        EVP_DigestVerify(context, signature.data, signature.size, message.data, message.size) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return is_valid;
}

/* --- opened keys ------------------------------------------------------------------------------ */

struct jwk_ready {
    atomic_uint references;
    const struct kind *kind;
    char algorithm[16]; /* The only algorithm; "": all of its kind. */
    struct public_key key;
};

struct jwk_ready *jwk_open(const json_t *jwk)
{
    const struct kind *kind = kind_of(jwk);
    /* Do not use public_key_open(): its checks take ten times as long as a signature. */
    EVP_PKEY *key = kind != NULL ? kind->make(kind, jwk) : NULL;
    struct jwk_ready *ready;

    ERR_clear_error();
    if (key == NULL) {
        return NULL;
    }
    ready = memory_zero(sizeof *ready);
    atomic_init(&ready->references, 1);
    ready->kind = kind;
    snprintf(ready->algorithm, sizeof ready->algorithm, BYTES_FMT,
             BYTES_ARG(json_member_bytes(jwk, "alg")));
    ready->key = (struct public_key){.key = key, .raw_size = 2 * kind->half};
    return ready;
}

void jwk_release(struct jwk_ready *key)
{
    if (key != NULL && atomic_fetch_sub(&key->references, 1) == 1) {
        public_key_release(&key->key);
        free(key);
    }
}

bool jwk_verifies(const struct jwk_ready *key, const char *algorithm, struct bytes message,
                  struct bytes signature)
{
    /* With a name such as ES256, public_key_verifies() accepts only r and s side by side. */
    const struct signature_claim claim = {.message = message,
                                          .signature = signature,
                                          .algorithm = key->key.raw_size > 0 ? algorithm : NULL};
    const struct algorithm *known = algorithm_of(algorithm);
    struct public_key hashed = key->key;

    if (known == NULL || !kind_has(key->kind, algorithm) ||
        (key->algorithm[0] != '\0' && strcmp(key->algorithm, algorithm) != 0)) {
        return false;
    }
    hashed.hash = known->hash;
    return known->is_pss ? verifies_pss(hashed.key, known->hash, message, signature)
                         : public_key_verifies(&hashed, &claim);
}

/* --- keys that are kept ----------------------------------------------------------------------- */

constexpr int KEPT_MAX = 32;

struct jwk_cache {
    uv_mutex_t lock;
    struct {
        uint8_t label[JWK_LABEL_MAX];
        size_t size;
        struct jwk_ready *key;
    } kept[KEPT_MAX];
    size_t next;
};

struct jwk_cache *jwk_cache_open(void)
{
    struct jwk_cache *cache = memory_zero(sizeof *cache);

    CHECK(uv_mutex_init(&cache->lock) == 0);
    return cache;
}

void jwk_cache_close(struct jwk_cache *cache)
{
    for (size_t i = 0; i < KEPT_MAX; i++) {
        jwk_release(cache->kept[i].key);
    }
    uv_mutex_destroy(&cache->lock);
    free(cache);
}

struct jwk_ready *jwk_cache_find(struct jwk_cache *cache, struct bytes label)
{
    struct jwk_ready *found = NULL;

    uv_mutex_lock(&cache->lock);
    for (size_t i = 0; i < KEPT_MAX && found == NULL; i++) {
        if (cache->kept[i].key != NULL &&
            bytes_equal(bytes_of(cache->kept[i].label, cache->kept[i].size), label)) {
            found = cache->kept[i].key;
            atomic_fetch_add(&found->references, 1);
        }
    }
    uv_mutex_unlock(&cache->lock);
    return found;
}

void jwk_cache_keep(struct jwk_cache *cache, struct bytes label, struct jwk_ready *key)
{
    PRE(label.size <= JWK_LABEL_MAX);
    uv_mutex_lock(&cache->lock);
    jwk_release(cache->kept[cache->next].key);
    memcpy(cache->kept[cache->next].label, label.data, label.size);
    cache->kept[cache->next].size = label.size;
    cache->kept[cache->next].key = key;
    atomic_fetch_add(&key->references, 1);
    cache->next = (cache->next + 1) % KEPT_MAX;
    uv_mutex_unlock(&cache->lock);
}

/* --- a set ------------------------------------------------------------------------------------ */

static bool is_usable(const json_t *jwk)
{
    const json_t *use = json_object_get(jwk, "use"), *algorithm = json_object_get(jwk, "alg");
    const struct kind *kind = kind_of(jwk);
    struct public_key key;

    if (kind == NULL || (use != NULL && !is_text(jwk, "use", "sig")) ||
        (algorithm != NULL &&
         (!json_is_string(algorithm) || !kind_has(kind, json_string_value(algorithm)))) ||
        json_member_bytes(jwk, "kid").size > JWK_ID_MAX || !open_key(jwk, &key)) {
        return false;
    }
    public_key_release(&key);
    return true;
}

static json_t *public_parts(const json_t *jwk)
{
    static const char *const names[] = {"kid", "kty", "alg", "crv", "n", "e", "x", "y"};
    json_t *out = json_object();

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        json_t *value = json_object_get(jwk, names[i]);

        if (json_is_string(value)) {
            CHECK(json_object_set(out, names[i], value) == 0);
        }
    }
    return out;
}

enum error jwk_set_read(struct bytes text, json_t **out, struct reason *why)
{
    json_t *document = NULL, *keys = json_array();
    const json_t *jwk;
    size_t i;

    *out = NULL;
    if (json_parse(text, JWK_SET_MAX, &document, why) != OK) {
        json_decref(keys);
        reason_prefix(why, "the key set");
        return ERROR_INVALID;
    }
    json_array_foreach(json_object_get(document, "keys"), i, jwk)
    {
        if (json_array_size(keys) < JWK_KEYS_MAX && is_usable(jwk)) {
            CHECK(json_array_append_new(keys, public_parts(jwk)) == 0);
        }
    }
    json_decref(document);
    if (json_array_size(keys) == 0) {
        json_decref(keys);
        return fail(why, ERROR_INVALID,
                    "the key set has no usable key: it needs RSA with at least 2,048 bits, EC "
                    "P-256, P-384 or P-521, or Ed25519, in {\"keys\": [...]}");
    }
    *out = json_pack("{s:o}", "keys", keys);
    CHECK(*out != NULL);
    return OK;
}

const json_t *jwk_set_find(const json_t *set, struct bytes id)
{
    const json_t *keys = json_object_get(set, "keys"), *jwk;
    size_t i;

    if (id.size == 0) {
        return json_array_size(keys) == 1 ? json_array_get(keys, 0) : NULL;
    }
    json_array_foreach(keys, i, jwk)
    {
        if (bytes_equal(json_member_bytes(jwk, "kid"), id)) {
            return jwk;
        }
    }
    return NULL;
}
