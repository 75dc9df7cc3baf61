#ifndef PROMOTION_EVIDENCE_SCT_H
#define PROMOTION_EVIDENCE_SCT_H

#include "base/error.h"

#include <openssl/x509.h>

/* Signed certificate timestamps (RFC 6962): a CT log's promise to publish a certificate, which the
 * CA embeds in it. */

struct authority;
struct refusal;
struct trust;

/* If the root's instance has CT logs, check that one of them signed the first certificate of
 * the chain, which was verified. ERROR_DENIED with the refusal. */
enum error sct_verify(const struct trust *trust, const struct authority *root,
                      STACK_OF(X509) * chain, struct refusal *refusal);

#endif
