#ifndef PROMOTION_EVIDENCE_FULCIO_H
#define PROMOTION_EVIDENCE_FULCIO_H

#include <openssl/x509.h>

/* The extensions that Sigstore's CA, Fulcio, puts into a certificate. Its docs/oid-info.md defines
 * them. Each function returns false if one is there, but is malformed, too long or given twice.
 * Such a certificate must be refused: a missing claim contradicts nothing. */

struct ci_run;

/* The issuer of the login, in size bytes with the NUL. It is empty if the certificate has none. */
bool fulcio_read_issuer(const X509 *certificate, char *out, size_t size);
bool fulcio_read_run(const X509 *certificate, struct ci_run *out);

#endif
