#ifndef PROMOTION_EVIDENCE_DSSE_H
#define PROMOTION_EVIDENCE_DSSE_H

#include "base/error.h"
#include "promotion/evidence/evidence.h"

/* Readers of in-toto attestations in DSSE envelopes; they answer as described in
 * promotion/evidence/private.h. */

struct evidence_layer;
struct refusal;

enum error evidence_attestation(const struct evidence_layer *layer, struct refusal *refusal);
/* The same for a layer whose content was parsed. Changes the envelope as evidence_dsse() does. */
enum error evidence_envelope(const struct evidence_layer *layer, json_t *envelope,
                             struct refusal *refusal);

/* Verify a parsed DSSE envelope and the in-toto statement in it; adds a fact for each signer. Takes
 * the payload out of the envelope and releases the layer's content, since both may be large. */
enum error evidence_dsse(const struct evidence_layer *layer, json_t *envelope,
                         enum evidence_format format, struct refusal *refusal);

#endif
