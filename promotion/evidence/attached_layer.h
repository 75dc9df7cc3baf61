#ifndef PROMOTION_EVIDENCE_ATTACHED_LAYER_H
#define PROMOTION_EVIDENCE_ATTACHED_LAYER_H

#include "base/bytes.h"

/* True if the whole content of a layer is a text that no container engine can unpack. Signatures,
 * attestations and SBOMs are such texts. Engines detect archives and their compression by content,
 * and may decrypt a layer first, so all binary content counts as an archive. */
bool attached_layer_is_text(struct bytes content);

#endif
