#include "base/tls/tls_order.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/tls/tls_openssl.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>

constexpr unsigned NAME_SIZE = 256;
constexpr unsigned NAMES_MAX = 8192;
constexpr unsigned SIGNATURE_MAX = 128; /* In DER. */

/* --- keys ------------------------------------------------------------------------------------- */

static enum error write_key(EVP_PKEY *key, struct buffer *out, struct reason *why)
{
    BIO *bio = BIO_new(BIO_s_mem()); /* OpenSSL wipes it when it is freed. */
    char *data = NULL;
    long size;
    int written;

    CHECK(bio != NULL);
    written = PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL);
    CHECK(written == 1);
    size = BIO_get_mem_data(bio, &data);
    CHECK(size > 0);
    buffer_append(out, bytes_of(data, (size_t)size));
    BIO_free(bio);
    return buffer_status(out) == OK ? OK : fail(why, ERROR_TOO_LARGE, "the key does not fit");
}

enum error tls_make_key(struct buffer *key, struct reason *why)
{
    EVP_PKEY *pair = EVP_EC_gen("P-256");
    enum error error;

    CHECK(pair != NULL);
    error = write_key(pair, key, why);
    EVP_PKEY_free(pair);
    return error;
}

/* NULL and why if it is not a P-256 key. */
static EVP_PKEY *read_key(struct bytes pem, struct reason *why)
{
    EVP_PKEY *key = tls_read_key(pem, "private key", why);

    if (key != NULL && (!EVP_PKEY_is_a(key, "EC") || EVP_PKEY_get_bits(key) != 256)) {
        reason_set(why, "the private key is not a P-256 key");
        EVP_PKEY_free(key);
        key = NULL;
    }
    return key;
}

static bool read_coordinate(EVP_PKEY *key, const char *name, uint8_t out[TLS_COORDINATE_SIZE])
{
    BIGNUM *number = NULL;
    bool is_read = EVP_PKEY_get_bn_param(key, name, &number) == 1 &&
                   BN_bn2binpad(number, out, TLS_COORDINATE_SIZE) == TLS_COORDINATE_SIZE;

    BN_free(number);
    return is_read;
}

enum error tls_public_point(struct bytes key, uint8_t x[TLS_COORDINATE_SIZE],
                            uint8_t y[TLS_COORDINATE_SIZE], struct reason *why)
{
    EVP_PKEY *pair = read_key(key, why);
    enum error error = ERROR_INVALID;

    if (pair != NULL) {
        error = read_coordinate(pair, OSSL_PKEY_PARAM_EC_PUB_X, x) &&
                        read_coordinate(pair, OSSL_PKEY_PARAM_EC_PUB_Y, y)
                    ? OK
                    : fail(why, ERROR_INVALID, "the private key has no public point");
    }
    EVP_PKEY_free(pair);
    ERR_clear_error();
    return error;
}

/* --- signatures ------------------------------------------------------------------------------- */

/* From DER to two numbers of a fixed size. */
static void flatten(const uint8_t *der, size_t size, uint8_t out[TLS_ES256_SIZE])
{
    ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &der, (long)size);
    int r, s;

    CHECK(pair != NULL);
    r = BN_bn2binpad(ECDSA_SIG_get0_r(pair), out, TLS_COORDINATE_SIZE);
    s = BN_bn2binpad(ECDSA_SIG_get0_s(pair), out + TLS_COORDINATE_SIZE, TLS_COORDINATE_SIZE);
    CHECK(r == TLS_COORDINATE_SIZE && s == TLS_COORDINATE_SIZE);
    ECDSA_SIG_free(pair);
}

enum error tls_sign_es256(struct bytes key, struct bytes message, uint8_t signature[TLS_ES256_SIZE],
                          struct reason *why)
{
    EVP_PKEY *pair = read_key(key, why);
    EVP_MD_CTX *context;
    uint8_t der[SIGNATURE_MAX];
    size_t size = sizeof der;
    int is_signed;

    if (pair == NULL) {
        ERR_clear_error();
        return ERROR_INVALID;
    }
    context = EVP_MD_CTX_new();
    CHECK(context != NULL);
    is_signed = EVP_DigestSignInit_ex(context, NULL, "SHA256", NULL, NULL, pair, NULL) == 1 &&
                EVP_DigestSign(context, der, &size, message.data, message.size) == 1;
    CHECK(is_signed);
    flatten(der, size, signature);
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(pair);
    return OK;
}

/* --- requests --------------------------------------------------------------------------------- */

/* The next name of a list; false: there is none, or it is too long. */
static bool next_name(const char **names, char out[NAME_SIZE])
{
    size_t size;

    *names += strspn(*names, " ");
    size = strcspn(*names, " ");
    if (size == 0 || size >= NAME_SIZE) {
        return false;
    }
    memcpy(out, *names, size);
    out[size] = '\0';
    *names += size;
    return true;
}

/* "DNS:a.example,DNS:b.example"; false: a name cannot be in a certificate. */
static bool write_names(const char *names, struct buffer *out)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                  "-._";
    char name[NAME_SIZE];

    while (next_name(&names, name)) {
        if (name[strspn(name, allowed)] != '\0') {
            return false;
        }
        buffer_print(out, "%sDNS:%s", out->size > 0 ? "," : "", name);
    }
    return names[0] == '\0' && out->size > 0 && buffer_status(out) == OK;
}

static void add_names(X509_REQ *request, const char *list)
{
    STACK_OF(X509_EXTENSION) *extensions = sk_X509_EXTENSION_new_null();
    X509_EXTENSION *extension;
    X509V3_CTX context;
    int added;

    X509V3_set_ctx(&context, NULL, NULL, request, NULL, 0);
    extension = X509V3_EXT_conf_nid(NULL, &context, NID_subject_alt_name, list);
    CHECK(extensions != NULL && extension != NULL);
    added = sk_X509_EXTENSION_push(extensions, extension) > 0 &&
            X509_REQ_add_extensions(request, extensions) == 1;
    CHECK(added);
    sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
}

static enum error write_request(EVP_PKEY *pair, const char *list, struct buffer *out,
                                struct reason *why)
{
    X509_REQ *request = X509_REQ_new();
    uint8_t *der = NULL;
    int size;

    CHECK(request != NULL);
    size = X509_REQ_set_version(request, X509_REQ_VERSION_1) && X509_REQ_set_pubkey(request, pair);
    CHECK(size);
    add_names(request, list);
    size = X509_REQ_sign(request, pair, EVP_sha256()) > 0 ? i2d_X509_REQ(request, &der) : 0;
    CHECK(size > 0);
    buffer_append(out, bytes_of(der, (size_t)size));
    OPENSSL_free(der);
    X509_REQ_free(request);
    return buffer_status(out) == OK ? OK : fail(why, ERROR_TOO_LARGE, "the request does not fit");
}

enum error tls_request_names(const char *names, struct buffer *key, struct buffer *request,
                             struct reason *why)
{
    struct buffer list;
    enum error error;
    EVP_PKEY *pair;

    buffer_init(&list, NAMES_MAX);
    if (!write_names(names, &list)) {
        buffer_release(&list);
        return fail(why, ERROR_INVALID, "'%.200s' cannot be used as the names in a certificate",
                    names);
    }
    pair = EVP_EC_gen("P-256");
    CHECK(pair != NULL);
    error = write_request(pair, buffer_string(&list), request, why);
    if (error == OK) {
        error = write_key(pair, key, why);
    }
    EVP_PKEY_free(pair);
    buffer_release(&list);
    ERR_clear_error();
    return error;
}

bool tls_certificate_has_names(struct bytes certificate, const char *names)
{
    X509 *leaf = tls_read_certificate(certificate, "certificate", NULL);
    bool has_all = leaf != NULL;
    char name[NAME_SIZE];

    while (has_all && next_name(&names, name)) {
        has_all = X509_check_host(leaf, name, strlen(name), 0, NULL) == 1;
    }
    X509_free(leaf);
    ERR_clear_error();
    return has_all && names[0] == '\0';
}

bool tls_certificate_serial(struct bytes certificate, struct buffer *authority,
                            struct buffer *serial)
{
    X509 *leaf = tls_read_certificate(certificate, "certificate", NULL);
    const ASN1_OCTET_STRING *key = leaf != NULL ? X509_get0_authority_key_id(leaf) : NULL;
    uint8_t *der = NULL;
    int size = key != NULL ? i2d_ASN1_INTEGER(X509_get0_serialNumber(leaf), &der) : 0;
    /* A serial number has at most 20 bytes, so tag and length take one byte each. */
    bool has_both = size > 2 && der[1] == size - 2;

    if (has_both) {
        buffer_append(authority,
                      bytes_of(ASN1_STRING_get0_data(key), (size_t)ASN1_STRING_length(key)));
        buffer_append(serial, bytes_of(der + 2, (size_t)size - 2));
    }
    OPENSSL_free(der);
    X509_free(leaf);
    ERR_clear_error();
    return has_both && buffer_status(authority) == OK && buffer_status(serial) == OK;
}
