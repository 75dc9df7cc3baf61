/* Contexts: keys, trust, and the verify step for peers. This file finds every fault in an
 * operator's files before the first connection, and names it in a sentence. */

#include "base/tls/tls_context.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/tls/tls.h"
#include "base/tls/tls_chain.h"
#include "base/tls/tls_names.h"
#include "base/tls/tls_openssl.h"
#include "base/tls/tls_verify.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

#define CIPHERS_CLIENTS "ECDHE+AESGCM:ECDHE+CHACHA20"
/* Intermediates between a node's certificate and a trusted CA: each replaced CA adds one. */
constexpr int DEPTH_MAX = 8;

/* --- the verify step for peers --------------------------------------------------------------- */

/* TLS accepts the certificate; check that it names a node of our cluster. */
static bool check_names(struct tls_session *session, X509 *leaf)
{
    const char *wanted = session->context->cluster;
    char cluster[TLS_CLUSTER_MAX + 1];

    if (tls_certificate_names(leaf, cluster, &session->node, &session->refusal) != OK) {
        return false;
    }
    if (strcmp(cluster, wanted) != 0) {
        session->node = 0;
        reason_set(&session->refusal,
                   "the certificate belongs to cluster %s, but this is cluster %s", cluster,
                   wanted);
        return false;
    }
    return true;
}

const char *tls_chain_text(long code)
{
    switch (code) {
    case X509_V_ERR_CERT_UNTRUSTED:
        return "the CA of the other side does not match the CA in the token";
    case X509_V_ERR_HOSTNAME_MISMATCH:
        return "the certificate belongs to another node or cluster";
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return "the certificate is expired (is a clock wrong?)";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        return "the certificate is self-signed, not signed by the cluster's CA";
    case X509_V_ERR_INVALID_PURPOSE:
        return "the certificate is not meant for this use";
    default:
        return tls_is_of_another_ca(code)
                   ? "the certificate is signed by another CA, not by the cluster's CA"
                   : X509_verify_cert_error_string(code);
    }
}

/* The verify step for peers (SSL_CTX_set_cert_verify_callback). */
static int verify(X509_STORE_CTX *store, void *)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct tls_session *session = SSL_get_app_data(ssl);
    int verified = 0;

    CHECK(session != NULL);
    if (tls_verify_member(store) != 1) {
        reason_set(&session->refusal, "%s", tls_chain_text(X509_STORE_CTX_get_error(store)));
    } else if (!check_names(session, X509_STORE_CTX_get0_cert(store))) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    } else {
        verified = 1;
    }
    return verified;
}

/* --- opening --------------------------------------------------------------------------------- */

/* Clients that offer a list without http/1.1 go on without ALPN; HTTP/1.1 is all they get. */
static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_size,
                           const unsigned char *in, unsigned in_size, void *)
{
    static const unsigned char ours[] = "\x08http/1.1";
    unsigned char *chosen = NULL;

    (void)ssl;
    if (SSL_select_next_proto(&chosen, out_size, ours, sizeof ours - 1, in, in_size) !=
        OPENSSL_NPN_NEGOTIATED) {
        return SSL_TLSEXT_ERR_NOACK;
    }
    *out = chosen;
    return SSL_TLSEXT_ERR_OK;
}

/* The leaf, then the rest of the chain from the same PEM text. */
static enum error use_chain(SSL_CTX *ssl, struct bytes pem, struct reason *why)
{
    STACK_OF(X509) *chain = tls_read_whole(pem, "certificate", why);
    X509 *leaf;
    bool used;

    if (chain == NULL) {
        return ERROR_INVALID;
    }
    leaf = sk_X509_shift(chain);
    used = SSL_CTX_use_certificate(ssl, leaf) == 1 && SSL_CTX_set1_chain(ssl, chain) == 1;
    X509_free(leaf);
    sk_X509_pop_free(chain, X509_free);
    return used ? OK : tls_fail(why, ERROR_INVALID, "certificate");
}

static enum error use_identity(SSL_CTX *ssl, const struct tls_options *options, struct reason *why)
{
    EVP_PKEY *key;
    int used;
    enum error error = use_chain(ssl, options->certificate, why);

    if (error != OK) {
        return error;
    }
    key = tls_read_key(options->key, "private key", why);
    if (key == NULL) {
        return ERROR_INVALID;
    }
    used = SSL_CTX_use_PrivateKey(ssl, key) == 1 && SSL_CTX_check_private_key(ssl) == 1;
    EVP_PKEY_free(key);
    ERR_clear_error();
    if (!used) {
        STACK_OF(X509) *chain = NULL;

        (void)SSL_CTX_get0_chain_certs(ssl, &chain);
        return fail(why, ERROR_INVALID, "the private key does not match the certificate%s",
                    sk_X509_num(chain) > 0
                        ? ": in a chain, the server's own certificate must come first"
                        : "");
    }
    return OK;
}

/* Trust the cluster's CAs, and send them after our own certificate, because a joining node knows
 * only the digest of one. All have the same name. */
static enum error use_cas(SSL_CTX *ssl, struct bytes pem, struct reason *why)
{
    STACK_OF(X509) *all = tls_read_whole(pem, "CA certificate", why);
    bool used;

    if (all == NULL) {
        return ERROR_INVALID;
    }
    used = SSL_CTX_add_client_CA(ssl, sk_X509_value(all, 0)) == 1;
    for (int i = 0; used && i < sk_X509_num(all); i++) {
        X509 *ca = sk_X509_value(all, i);

        used = X509_STORE_add_cert(SSL_CTX_get_cert_store(ssl), ca) == 1 &&
               SSL_CTX_add1_chain_cert(ssl, ca) == 1;
    }
    sk_X509_pop_free(all, X509_free);
    if (!used) {
        return tls_fail(why, ERROR_INVALID, "CA certificate");
    }
    return OK;
}

static int verify_mode(enum tls_role role)
{
    switch (role) {
    case TLS_PEER:
        return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    case TLS_PEER_GREET:
        return SSL_VERIFY_PEER;
    case TLS_CLIENTS:
        return SSL_VERIFY_NONE;
    }
    IMPOSSIBLE("a TLS role that is none");
}

/* Clients that are asked for a certificate (tls_session_ask_certificate()) may send any: it is
 * checked when it is used, by the rules of that time. They get no tickets, because a resumed
 * session has only the first certificate of the chain. */
static int accept_shown(X509_STORE_CTX *store, void *)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());

    CHECK(SSL_set_num_tickets(ssl, 0) == 1);
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
}

static void set_up_clients(SSL_CTX *ssl)
{
    int set = SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) == 1 &&
              SSL_CTX_set_cipher_list(ssl, CIPHERS_CLIENTS) == 1;

    CHECK(set);
    SSL_CTX_set_alpn_select_cb(ssl, choose_protocol, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, accept_shown, NULL);
}

static void set_up_peers(SSL_CTX *ssl, enum tls_role role)
{
    int set = SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_num_tickets(ssl, 0) == 1;

    CHECK(set);
    SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET);
    SSL_CTX_set_verify(ssl, verify_mode(role), NULL);
    SSL_CTX_set_verify_depth(ssl, DEPTH_MAX);
    SSL_CTX_set_cert_verify_callback(ssl, verify, NULL);
}

static SSL_CTX *new_ssl_context(void)
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());

    CHECK(ssl != NULL);
    SSL_CTX_set_options(ssl, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
                                 SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_mode(ssl, SSL_MODE_AUTO_RETRY | SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    if (SSL_CTX_set_max_proto_version(ssl, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(ssl, CIPHERS_TLS13) != 1 ||
        SSL_CTX_set_max_early_data(ssl, 0) != 1) {
        IMPOSSIBLE("OpenSSL without TLS 1.3");
    }
    return ssl;
}

static enum error set_up(struct tls_context *context, const struct tls_options *options,
                         struct reason *why)
{
    enum error error;

    if (options->role == TLS_CLIENTS) {
        set_up_clients(context->ssl);
    } else {
        set_up_peers(context->ssl, options->role);
    }
    error = use_identity(context->ssl, options, why);
    if (error == OK && options->role != TLS_CLIENTS) {
        error = use_cas(context->ssl, options->ca, why);
    }
    return error;
}

enum error tls_context_open(const struct tls_options *options, struct tls_context **out,
                            struct reason *why)
{
    struct tls_context *context;
    const char *cluster = options->cluster != NULL ? options->cluster : "";
    enum error error;

    *out = NULL;
    if ((options->role != TLS_CLIENTS || cluster[0] != '\0') && !tls_cluster_is_valid(cluster)) {
        return fail(why, ERROR_INVALID, "\"%.40s\" is not a valid cluster id", cluster);
    }
    context = memory_zero(sizeof *context);
    atomic_init(&context->references, 1);
    CHECK(pthread_mutex_init(&context->lock, NULL) == 0);
    context->role = options->role;
    snprintf(context->cluster, sizeof context->cluster, "%s", cluster);
    ERR_clear_error();
    context->ssl = new_ssl_context();
    error = set_up(context, options, why);
    if (error != OK) {
        tls_context_release(context);
        return error;
    }
    *out = context;
    return OK;
}

void tls_context_renew(struct tls_context *context, struct tls_context *fresh_taken)
{
    SSL_CTX *old;

    PRE(context->role == fresh_taken->role);
    PRE(strcmp(context->cluster, fresh_taken->cluster) == 0);
    CHECK(pthread_mutex_lock(&context->lock) == 0);
    old = context->ssl;
    context->ssl = fresh_taken->ssl;
    CHECK(pthread_mutex_unlock(&context->lock) == 0);
    fresh_taken->ssl = old;
    tls_context_release(fresh_taken);
}

void tls_context_share(struct tls_context *context, void *native_context)
{
    SSL_CTX *from, *to = native_context;
    STACK_OF(X509) *chain = NULL;

    CHECK(pthread_mutex_lock(&context->lock) == 0);
    from = context->ssl;
    CHECK(SSL_CTX_get0_chain_certs(from, &chain) == 1);
    CHECK(SSL_CTX_use_cert_and_key(to, SSL_CTX_get0_certificate(from),
                                   SSL_CTX_get0_privatekey(from), chain, 1) == 1);
    /* Not as the context's own store: libcurl 7.88 changes that one after its callback. */
    CHECK(SSL_CTX_set1_verify_cert_store(to, SSL_CTX_get_cert_store(from)) == 1);
    CHECK(pthread_mutex_unlock(&context->lock) == 0);
}

/* Clients need the direct issuer, or any of its certificates. They may not need those above it: a
 * chain often ends with an expired cross-certificate of a root that they trust. */
void tls_context_period(struct tls_context *context, struct tls_period *out)
{
    struct tls_period issuer = {0, 0}, period;
    STACK_OF(X509) *chain = NULL;
    X509 *leaf;

    CHECK(pthread_mutex_lock(&context->lock) == 0);
    leaf = SSL_CTX_get0_certificate(context->ssl);
    tls_read_period(leaf, out);
    CHECK(SSL_CTX_get0_chain_certs(context->ssl, &chain) == 1);
    for (int i = 0; context->role == TLS_CLIENTS && i < sk_X509_num(chain); i++) {
        if (X509_check_issued(sk_X509_value(chain, i), leaf) == X509_V_OK) {
            tls_read_period(sk_X509_value(chain, i), &period);
            issuer = period.ends_s > issuer.ends_s ? period : issuer;
        }
    }
    *out = issuer.ends_s != 0 && issuer.ends_s < out->ends_s ? issuer : *out;
    CHECK(pthread_mutex_unlock(&context->lock) == 0);
}

void tls_context_hosts(struct tls_context *context, struct buffer *out)
{
    CHECK(pthread_mutex_lock(&context->lock) == 0);
    tls_chain_hosts_of(SSL_CTX_get0_certificate(context->ssl), out);
    CHECK(pthread_mutex_unlock(&context->lock) == 0);
}

void tls_context_hold(struct tls_context *context)
{
    unsigned before = atomic_fetch_add(&context->references, 1);

    PRE(before > 0);
}

void tls_context_release(struct tls_context *context)
{
    unsigned before;

    if (context == NULL) {
        return;
    }
    before = atomic_fetch_sub(&context->references, 1);
    CHECK(before > 0);
    if (before == 1) {
        SSL_CTX_free(context->ssl);
        CHECK(pthread_mutex_destroy(&context->lock) == 0);
        memory_wipe(context, sizeof *context);
        free(context);
    }
}
