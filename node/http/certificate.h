#ifndef NODE_HTTP_CERTIFICATE_H
#define NODE_HTTP_CERTIFICATE_H

#include <stdint.h>

/* The client certificate of a TLS connection as a login (node/access/issuers/certificates.h). Used
 * for requests without another login. */

struct catalog_txn;
struct connection;
struct exchange;

/* Request a certificate if there is an issuer of certificates; otherwise browsers would ask people
 * for one in vain. Call right after the connection was accepted. */
void certificate_ask(struct connection *connection);
/* Log the client in as the user of the trust rule that matches its certificate. False: there is no
 * certificate, or it is not accepted. */
bool certificate_log_in(struct exchange *exchange);
/* After that: does the certificate still give this login? It may have expired. */
bool certificate_still_counts(struct exchange *exchange, struct catalog_txn *txn, uint64_t now_ms);
/* The reason why an anonymous caller's certificate is not accepted, as a clause; NULL: there is
 * none. Borrowed from the connection. */
const char *certificate_refusal(const struct exchange *exchange);
/* Call at the end of the connection. */
void certificate_forget(struct connection *connection);

#endif
