#ifndef PROMOTION_EVIDENCE_ATTACHED_LAYER_H
#define PROMOTION_EVIDENCE_ATTACHED_LAYER_H

#include "base/bytes.h"

/* True if the whole content of a layer is a text that no container engine can unpack. Signatures,
 * attestations and SBOMs are such texts. Engines detect archives and their compression by content,
 * and may decrypt a layer first, so all binary content counts as an archive. */
bool attached_layer_is_text(struct bytes content);

/* False if no container engine can unpack a layer with this beginning, unless its media type says
 * that it is encrypted. beginning: at least 512 bytes, or the whole layer. */
bool layer_may_be_archive(struct bytes beginning);

#endif
