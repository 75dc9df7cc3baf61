#ifndef BASE_TLS_TLS_SESSION_H
#define BASE_TLS_TLS_SESSION_H

#include "base/bytes.h"
#include "base/error.h"

struct tls_context;
struct tls_session;

struct tls_session *tls_session_open(struct tls_context *context, bool is_server);

void tls_session_close(struct tls_session *session);
/* Feed in received bytes; append the bytes to send to out and the decrypted ones to plain.
 * *established turns true when the handshake is done, *ended at close_notify. */
enum error tls_session_step(struct tls_session *session, struct bytes in, struct buffer *out,
                            struct buffer *plain, bool *established, bool *ended,
                            struct reason *why);
enum error tls_session_encrypt(struct tls_session *session, struct bytes plain, struct buffer *out,
                               struct reason *why);
/* close_notify. */
void tls_session_finish(struct tls_session *session, struct buffer *out);
/* The node id in the peer's verified certificate; 0: it sent none. */
uint64_t tls_session_peer_node(const struct tls_session *session);
/* On the server's side of TLS_CLIENTS, before the first step: ask the client for a certificate of
 * these authorities (PEM; unreadable ones are skipped). It may send none or another one, so check
 * it before you rely on it (base/tls/tls_chain.h). TLS has proved that the client has the key. */
void tls_session_ask_certificate(struct tls_session *session, struct bytes authorities);
/* Append the certificates that the client sent, its own first (PEM). False: none, or out is
 * full. */
bool tls_session_certificates(const struct tls_session *session, struct buffer *out);

#endif
