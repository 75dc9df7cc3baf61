#ifndef PROMOTION_EVIDENCE_JWS_H
#define PROMOTION_EVIDENCE_JWS_H

#include "base/error.h"

/* Reader of Notary Project signatures in JWS; answers as described in
 * promotion/evidence/private.h. */

struct evidence_layer;
struct refusal;

enum error evidence_jws(const struct evidence_layer *layer, struct refusal *refusal);

#endif
