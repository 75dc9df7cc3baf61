#ifndef NODE_ACCESS_DIRECTORY_TRUST_H
#define NODE_ACCESS_DIRECTORY_TRUST_H

#include "base/bytes.h"
#include "base/error.h"

#include <openssl/ssl.h>

/* The servers that a TLS client trusts. */

/* A client's connection, whose handshake fails unless the server has a certificate for host (a name
 * or an address) from these CAs (PEM). If ca is empty, the system's CAs are read again, so do not
 * call it on a serving loop. SSL_free() it. NULL, with the reason in why: the CAs are of no use. */
SSL *server_trust_open(struct bytes ca, const char *host, struct reason *why);
/* The reason why a handshake failed, in OpenSSL's words; empties its queue of errors. ERROR_DENIED:
 * the certificate; ERROR_UNAVAILABLE: anything else. */
enum error server_trust_explain(const SSL *ssl, struct reason *why);

#endif
