#ifndef PROMOTION_EVIDENCE_COMMON_H
#define PROMOTION_EVIDENCE_COMMON_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/evidence.h"

/* Functions that the readers of all evidence formats share. */

struct digest;
struct evidence_facts;
struct evidence_layer;
struct refusal;
struct signer;

/* ERROR_DENIED with the refusal: the subject has too many signatures or facts for another. */
enum error evidence_check_room(const struct evidence_facts *out, struct refusal *refusal);
/* Find the signer of a message. algorithm: as in struct signature_claim. ERROR_DENIED with the
 * refusal: the trust has no such signer, or the subject has too many signatures. */
enum error evidence_signer(const struct evidence_layer *layer, struct bytes message,
                           struct bytes signature, const char *algorithm, struct signer *out,
                           struct refusal *refusal);
/* Add a fact for each name of the signer. Details that are too long become {"truncated":true}, and
 * a gate that needs them does not pass. */
void evidence_add(const struct evidence_layer *layer, enum evidence_format format,
                  const struct signer *signer, struct bytes predicate_type, const json_t *details);
/* Fetch a blob, check its digest and append it to out. ERROR_DENIED with the refusal, or an error
 * of fetch. */
enum error evidence_fetch(const struct evidence_source *source, const struct digest *digest,
                          size_t max, struct buffer *out, struct refusal *refusal);

/* Refuse a statement for its size, and name the limits. Returns ERROR_DENIED. */
enum error evidence_refuse_large_statement(struct refusal *refusal);

#endif
