#ifndef NODE_CORE_PEERS_CURL_CAS_H
#define NODE_CORE_PEERS_CURL_CAS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/ca_store.h"

#include <curl/curl.h>

/* Lets a libcurl transfer verify certificates with shared stores (node/core/files/ca_store.h), so
 * that libcurl reads no CA file. A kept connection is used only by transfers with the same CAs. */

/* Embedded in the owner of the transfer, and zeroed before its first use. */
struct curl_cas {
    /* For a node to fill in. If a store is empty, nothing is trusted there. */
    struct ca_store server, proxy;
    /* Private. */
    bool is_command;
    char *file;
    struct reason failure;
};

/* For a node: trusts cas->server, and cas->proxy for an https:// proxy. Every new connection is
 * verified, because no TLS session is resumed. */
void curl_cas_use_stores(struct curl_cas *cas, CURL *easy);
/* For a command: trusts the system's CAs, whose bundle file replaces for the server unless it is
 * NULL. The path is copied. The files are read when a connection needs them, which blocks. */
void curl_cas_use_files(struct curl_cas *cas, CURL *easy, const char *file);
/* For a caller whose own CURLOPT_SSL_CTX_FUNCTION gives the server's CAs: libcurl loads none, and
 * uses a kept connection only for a transfer with the same identity. */
void curl_cas_leave_to_caller(CURL *easy, struct bytes identity);
/* For a command whose transfer ended with this code: a sentence that says what to do if CAs are
 * missing or cannot be read, and otherwise NULL. It is valid until cas is released. */
const char *curl_cas_failure(const struct curl_cas *cas, CURLcode code);
/* Call it after the transfer. It leaves cas zeroed. */
void curl_cas_release(struct curl_cas *cas);

#endif
