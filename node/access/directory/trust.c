#include "node/access/directory/trust.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/ca_store.h"
#include "node/core/files/system_cas.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

static enum error use_cas(SSL_CTX *context, struct bytes ca, struct reason *why)
{
    struct ca_store store;
    enum error error;

    if (ca.size > 0) {
        error = ca_store_of_text(ca, &store, why);
    } else {
        /* As in other LDAP clients, SSL_CERT_FILE and SSL_CERT_DIR apply. */
        const struct ca_source system = system_cas_find(CAS_FOR_COMMAND);

        error = ca_store_load(&system, &store, why);
    }
    CHECK(error != OK || SSL_CTX_set1_verify_cert_store(context, store.x509) == 1);
    ca_store_release(&store);
    return error;
}

static void expect_host(SSL *ssl, const char *host)
{
    X509_VERIFY_PARAM *terms = SSL_get0_param(ssl);

    if (X509_VERIFY_PARAM_set1_ip_asc(terms, host) == 1) {
        return;
    }
    ERR_clear_error();
    X509_VERIFY_PARAM_set_hostflags(terms, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    CHECK(SSL_set1_host(ssl, host) == 1);
    CHECK(SSL_set_tlsext_host_name(ssl, host) == 1);
}

SSL *server_trust_open(struct bytes ca, const char *host, struct reason *why)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;

    CHECK(context != NULL);
    CHECK(SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    /* As with curl, an issuing CA is enough without its root. */
    CHECK(X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN) == 1);
    (void)SSL_CTX_set_mode(context,
                           SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    if (use_cas(context, ca, why) == OK) {
        ssl = SSL_new(context);
        CHECK(ssl != NULL);
        expect_host(ssl, host);
    }
    SSL_CTX_free(context);
    return ssl;
}

enum error server_trust_explain(const SSL *ssl, struct reason *why)
{
    long result = SSL_get_verify_result(ssl);
    unsigned long code = ERR_peek_error();
    const char *text = result != X509_V_OK ? X509_verify_cert_error_string(result)
                       : code != 0         ? ERR_reason_error_string(code)
                                           : NULL;

    ERR_clear_error();
    return result != X509_V_OK ? fail(why, ERROR_DENIED, "its certificate is refused: %s", text)
                               : fail(why, ERROR_UNAVAILABLE, "TLS failed: %s",
                                      text != NULL ? text : "the connection was closed");
}
