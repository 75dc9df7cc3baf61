#ifndef PROMOTION_EVIDENCE_COSE_H
#define PROMOTION_EVIDENCE_COSE_H

#include "base/error.h"

/* Reader of Notary Project signatures in COSE; answers as described in
 * promotion/evidence/private.h. */

struct evidence_layer;
struct refusal;

enum error evidence_cose(const struct evidence_layer *layer, struct refusal *refusal);

#endif
