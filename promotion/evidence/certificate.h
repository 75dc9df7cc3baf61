#ifndef PROMOTION_EVIDENCE_CERTIFICATE_H
#define PROMOTION_EVIDENCE_CERTIFICATE_H

#include "base/error.h"

#include <stdint.h>

/* Verifying signatures with the certificates that came with them. */

struct refusal;
struct signature_claim;
struct signer;
struct trust;

/* Check that the claim's certificate verifies it and belongs to a root and an identity of the
 * trust. ERROR_DENIED with the refusal. */
enum error certificate_verify(const struct trust *trust, const struct signature_claim *claim,
                              uint64_t now_ms, struct signer *out, struct refusal *refusal);

#endif
