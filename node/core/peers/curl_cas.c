#include "node/core/peers/curl_cas.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "node/core/files/system_cas.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>

/* libcurl has one callback for the contexts of the server and of the proxy, and does not say which
 * one it passes. So the proxy's is marked by a highest TLS version, which the server's lacks. */
#define PROXY_MARK (CURL_SSLVERSION_DEFAULT | CURL_SSLVERSION_MAX_TLSv1_3)

static bool has_proxy_mark(SSL_CTX *context)
{
    return SSL_CTX_get_max_proto_version(context) == TLS1_3_VERSION;
}

static CURLcode context_cb(CURL *easy, void *context, void *data)
{
    struct curl_cas *cas = data;
    bool is_proxy = has_proxy_mark(context);
    struct ca_store *store = is_proxy ? &cas->proxy : &cas->server;

    (void)easy;
    if (cas->is_command && SSL_CTX_get_verify_mode(context) != SSL_VERIFY_NONE) {
        struct ca_source source = system_cas_find(CAS_FOR_COMMAND);

        source.file = cas->file != NULL && !is_proxy ? cas->file : source.file;
        ca_store_release(store);
        if (ca_store_load(&source, store, &cas->failure) != OK) {
            return CURLE_SSL_CACERT_BADFILE;
        }
    }
    /* Not as the context's own store: libcurl 7.88 changes that one after this callback. */
    CHECK(store->x509 == NULL || SSL_CTX_set1_verify_cert_store(context, store->x509) == 1);
    return CURLE_OK;
}

/* libcurl uses a connection or a TLS session again only if its options for CAs are the same, and
 * knows nothing of our stores. So it gets a directory that cannot exist, and whose name stands for
 * the CAs. That also keeps it from loading OpenSSL's default CAs. */
static void set_identity(CURL *easy, CURLoption option, struct bytes identity)
{
    char hex[2 * SHA256_SIZE + 1], path[sizeof hex + 16];
    uint8_t digest[SHA256_SIZE];

    sha256_of(&identity, 1, digest);
    hex_format(bytes_of(digest, sizeof digest), hex);
    snprintf(path, sizeof path, "/dev/null/%s", hex);
    curl_easy_setopt(easy, option, path);
}

void curl_cas_leave_to_caller(CURL *easy, struct bytes identity)
{
    curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    set_identity(easy, CURLOPT_CAPATH, identity);
}

static void use(struct curl_cas *cas, CURL *easy, struct bytes server, struct bytes proxy)
{
    curl_cas_leave_to_caller(easy, server);
    curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, NULL);
    set_identity(easy, CURLOPT_PROXY_CAPATH, proxy);
    CHECK(curl_easy_setopt(easy, CURLOPT_PROXY_SSLVERSION, (long)PROXY_MARK) == CURLE_OK);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, context_cb);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, cas);
}

void curl_cas_use_stores(struct curl_cas *cas, CURL *easy)
{
    use(cas, easy, bytes_of(&cas->server.version, sizeof cas->server.version),
        bytes_of(&cas->proxy.version, sizeof cas->proxy.version));
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
}

void curl_cas_use_files(struct curl_cas *cas, CURL *easy, const char *file)
{
    PRE(cas->file == NULL);
    cas->is_command = true;
    cas->file = file != NULL ? memory_string(file) : NULL;
    use(cas, easy, bytes_of_string(file != NULL ? file : ""), BYTES_LITERAL(""));
}

const char *curl_cas_failure(const struct curl_cas *cas, CURLcode code)
{
    if (cas->failure.text[0] != '\0') {
        return cas->failure.text;
    }
    return cas->is_command && cas->file == NULL && code == CURLE_PEER_FAILED_VERIFICATION
               ? system_cas_missing()
               : NULL;
}

void curl_cas_release(struct curl_cas *cas)
{
    ca_store_release(&cas->server);
    ca_store_release(&cas->proxy);
    free(cas->file);
    *cas = (struct curl_cas){};
}
