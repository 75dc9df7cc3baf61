#include "base/tls/tls_signature.h"

#include "base/assert.h"
#include "base/tls/tls_names.h"
#include "base/tls/tls_openssl.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>

constexpr int SIGNATURE_MAX = 1024;

enum error tls_sign_text(struct bytes ca_key, struct bytes text, struct buffer *signature,
                         struct reason *why)
{
    EVP_PKEY *key = tls_read_key(ca_key, "the key of the CA", why);
    uint8_t bytes[SIGNATURE_MAX];
    size_t size = sizeof bytes;
    EVP_MD_CTX *context;
    bool is_signed;

    if (key == NULL) {
        return ERROR_INVALID;
    }
    context = EVP_MD_CTX_new();
    CHECK(context != NULL);
    is_signed = EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
                EVP_DigestSign(context, bytes, &size, text.data, text.size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    if (!is_signed) {
        return tls_fail(why, ERROR_INVALID, "sign with the key of the CA");
    }
    buffer_append(signature, bytes_of(bytes, size));
    return buffer_status(signature);
}

static bool is_signed_by(X509 *ca, struct bytes text, struct bytes signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed;

    CHECK(context != NULL);
    is_signed =
        EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, X509_get0_pubkey(ca)) == 1 &&
        EVP_DigestVerify(context, signature.data, signature.size, text.data, text.size) == 1;
    EVP_MD_CTX_free(context);
    return is_signed;
}

/* The CAs also sign the certificates of members, which must not count as bridges. */
static bool is_bridge_from(STACK_OF(X509) * cas, X509 *bridge)
{
    bool is_signed = false;

    for (int i = 0; i < sk_X509_num(cas) && !is_signed; i++) {
        is_signed = X509_verify(bridge, X509_get0_pubkey(sk_X509_value(cas, i))) == 1;
    }
    return is_signed && X509_check_ca(bridge) == 1;
}

/* Add the bridges that continue the CAs, from the oldest on. */
static void follow_bridges(STACK_OF(X509) * cas, struct bytes pem)
{
    bool is_whole;
    STACK_OF(X509) *bridges = tls_read_all(pem, &is_whole);

    while (sk_X509_num(bridges) > 0) {
        X509 *bridge = sk_X509_pop(bridges);

        if (is_bridge_from(cas, bridge)) {
            int n = sk_X509_push(cas, bridge);

            CHECK(n > 0);
        } else {
            X509_free(bridge);
        }
    }
    sk_X509_free(bridges);
}

bool tls_text_is_signed(struct bytes cas, struct bytes bridges, struct bytes text,
                        struct bytes signature)
{
    struct reason why;
    STACK_OF(X509) *list = tls_read_whole(cas, "CA certificate", &why);
    bool is_signed = false;

    if (list != NULL) {
        follow_bridges(list, bridges);
    }
    for (int i = 0; list != NULL && i < sk_X509_num(list) && !is_signed; i++) {
        is_signed = is_signed_by(sk_X509_value(list, i), text, signature);
    }
    sk_X509_pop_free(list, X509_free);
    ERR_clear_error();
    return is_signed;
}
