/* Checks a peer's name when libcurl runs the TLS: after the chain is verified against the cluster's
 * CA, known or pinned, the leaf must name the requested node. */

#include "base/tls/tls_expect.h"

#include "base/assert.h"
#include "base/tls/tls_names.h"
#include "base/tls/tls_openssl.h"
#include "base/tls/tls_verify.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

/* The CA certificate with the pinned digest in the server's chain, or NULL. */
static X509 *find_pinned(X509_STORE_CTX *store, const uint8_t ca_sha256[32])
{
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_untrusted(store);

    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        uint8_t digest[EVP_MAX_MD_SIZE];
        unsigned size = 0;

        if (X509_digest(certificate, EVP_sha256(), digest, &size) == 1 && size == 32 &&
            CRYPTO_memcmp(digest, ca_sha256, size) == 0 && X509_check_ca(certificate)) {
            return certificate;
        }
    }
    return NULL;
}

static bool is_expected(X509 *leaf, const struct tls_expected *expected)
{
    char cluster[TLS_CLUSTER_MAX + 1];
    uint64_t node;

    return leaf != NULL && tls_certificate_names(leaf, cluster, &node, NULL) == OK &&
           strcmp(cluster, expected->cluster) == 0 &&
           (expected->node == 0 || expected->node == node);
}

static int expect_cb(X509_STORE_CTX *store, void *argument)
{
    const struct tls_expected *expected = argument;
    STACK_OF(X509) *trusted = NULL;
    int verified;

    if (expected->is_pinned) {
        X509 *ca = find_pinned(store, expected->ca_sha256);

        if (ca == NULL) {
            X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_UNTRUSTED);
            return 0;
        }
        trusted = sk_X509_new_null();
        CHECK(trusted != NULL && sk_X509_push(trusted, ca) > 0);
        X509_STORE_CTX_set0_trusted_stack(store, trusted);
    }
    verified = tls_verify_member(store) == 1;
    if (verified && !is_expected(X509_STORE_CTX_get0_cert(store), expected)) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_HOSTNAME_MISMATCH);
        verified = 0;
    }
    sk_X509_free(trusted);
    return verified;
}

void tls_expect_node(void *native_context, const struct tls_expected *expected)
{
    PRE(native_context != NULL);
    PRE(strlen(expected->cluster) == 32);
    CHECK(SSL_CTX_set_ciphersuites(native_context, CIPHERS_TLS13) == 1);
    SSL_CTX_set_verify(native_context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(native_context, expect_cb, (void *)(uintptr_t)expected);
}
