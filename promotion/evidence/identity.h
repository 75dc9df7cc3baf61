#ifndef PROMOTION_EVIDENCE_IDENTITY_H
#define PROMOTION_EVIDENCE_IDENTITY_H

#include "base/error.h"

#include <openssl/x509.h>

/* Matching certificates to the identities of a trust. */

struct refusal;
struct signer;
struct trust;

/* Find all identities of the trust that match a certificate under this root, and fill in the
 * signer's names, issuer, identity and run. Call signer_check_time() next. ERROR_DENIED with the
 * refusal. */
enum error identity_find(const struct trust *trust, const char *root, X509 *certificate,
                         struct signer *out, struct refusal *refusal);
/* The certificate's URI, mail address or user name if it has exactly one, otherwise "": with
 * several, the signer would be ambiguous. */
void identity_address(const X509 *certificate, char *out, size_t size);

#endif
