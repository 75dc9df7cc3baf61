#ifndef PROMOTION_EVIDENCE_COSIGN_H
#define PROMOTION_EVIDENCE_COSIGN_H

#include "base/error.h"

/* Reader of cosign's simple signing; answers as described in promotion/evidence/private.h. */

struct evidence_layer;
struct refusal;

enum error evidence_cosign(const struct evidence_layer *layer, struct refusal *refusal);

#endif
