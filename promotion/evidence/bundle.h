#ifndef PROMOTION_EVIDENCE_BUNDLE_H
#define PROMOTION_EVIDENCE_BUNDLE_H

#include "base/error.h"

/* Reader of Sigstore bundles; answers as described in promotion/evidence/private.h. */

struct evidence_layer;
struct refusal;

enum error evidence_bundle(const struct evidence_layer *layer, struct refusal *refusal);

#endif
