#ifndef BASE_TLS_TLS_CHAIN_H
#define BASE_TLS_TLS_CHAIN_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Client certificates and the authorities that sign them. All are PEM texts. */

struct x509_st;

constexpr unsigned TLS_AUTHORITIES_MAX = 16;
constexpr unsigned TLS_HOSTS_MAX = 16 * 1024; /* In bytes. Further hosts are left out. */
constexpr unsigned TLS_URI_MAX = 511;

/* Are these CA certificates, and nothing else? *n: their number. ERROR_INVALID. */
enum error tls_authorities_check(struct bytes authorities, size_t *n, struct reason *why);

/* Is one of them the certificate with this SHA-256 of its DER? */
bool tls_authorities_have(struct bytes authorities, const uint8_t sha256[32]);

/* Append the URI of a client's certificate. chain: that certificate, then its intermediates. now_s:
 * seconds since 1970. ERROR_FOREIGN: none of these authorities signed it. ERROR_DENIED: one did,
 * but the certificate is not valid now, is not for clients, or does not have exactly one URI of
 * visible characters in its subject alternative names. */
enum error tls_chain_uri(struct bytes chain, struct bytes authorities, uint64_t now_s,
                         struct buffer *uri, struct reason *why);

/* Initializes out with the hosts for which the first certificate of a PEM text is valid, separated
 * by spaces: its DNS names, which may begin with a wildcard, and then its IP addresses as in URLs.
 * Container engines reject a certificate that has none. The caller releases out. */
void tls_chain_hosts(struct bytes chain, struct buffer *out);
/* The same for OpenSSL's X509, which may be NULL. */
void tls_chain_hosts_of(const struct x509_st *certificate, struct buffer *out);
/* Is a certificate for name valid for host? Both are from such lists. */
bool tls_chain_covers(struct bytes name, struct bytes host);

/* Does this result of a verification (X509_V_*) mean that none of the trusted CAs has issued the
 * certificate? That is false for one that has expired, or that has another name. */
bool tls_is_of_another_ca(long verify_result);

#endif
