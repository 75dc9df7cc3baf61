#ifndef BASE_TLS_TLS_CONTEXT_H
#define BASE_TLS_TLS_CONTEXT_H

#include "base/error.h"

struct buffer;
struct tls_context;
struct tls_options;
struct tls_period;

enum error tls_context_open(const struct tls_options *options, struct tls_context **out,
                            struct reason *why);
/* New sessions use the certificate and the CAs of fresh; open ones go on. Both contexts have the
 * same role and cluster; takes fresh. Any thread. */
void tls_context_renew(struct tls_context *context, struct tls_context *fresh_taken);
/* Gives the context's parsed certificate, key and CAs to native_context, which is libcurl's SSL_CTX
 * for one connection. That keeps its own references. Any thread. */
void tls_context_share(struct tls_context *context, void *native_context);
/* The validity of the context's own certificate; for TLS_CLIENTS, that of its issuer in the chain
 * if this expires earlier. Any thread. */
void tls_context_period(struct tls_context *context, struct tls_period *out);
/* tls_chain_hosts() for the context's own certificate. Any thread. */
void tls_context_hosts(struct tls_context *context, struct buffer *out);
/* Why a chain was refused. code: OpenSSL's, as CURLINFO_SSL_VERIFYRESULT gives it. */
const char *tls_chain_text(long code);
void tls_context_hold(struct tls_context *context);
void tls_context_release(struct tls_context *context);

#endif
