#ifndef PROMOTION_EVIDENCE_LOG_H
#define PROMOTION_EVIDENCE_LOG_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Entries of transparency logs that came with a signature. */

struct proven;
struct refusal;
struct signature_claim;
struct trust;

/* The log entry that cosign keeps in an annotation, as a list; NULL if there is none. The caller
 * owns it. */
json_t *entries_of_annotations(const json_t *annotations);
/* Verify the claim's entries, and add them and their signed times to proven, which already has the
 * timestamps. Entries of logs that the trust does not list for their time are skipped.
 * certificate: the signer's, in DER; empty for a key. ERROR_DENIED with the refusal: an entry of a
 * trusted log is wrong, or about something else. */
enum error log_verify(const struct trust *trust, const struct signature_claim *claim,
                      struct bytes certificate, uint64_t now_ms, struct proven *proven,
                      struct refusal *refusal);

#endif
