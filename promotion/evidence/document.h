#ifndef PROMOTION_EVIDENCE_DOCUMENT_H
#define PROMOTION_EVIDENCE_DOCUMENT_H

#include "base/error.h"

/* Unsigned evidence: SBOMs as attachments, and the statements that BuildKit puts into an index. A
 * gate may accept such an SBOM; of the other documents it can only tell that they exist. */

struct evidence_layer;
struct refusal;

/* True if the media type of a layer, or the artifact type of its manifest, names an SBOM. NULL is
 * allowed: false. */
bool document_is_sbom(const char *type);

/* An SBOM that is a layer of its own. One in an unsupported format, such as XML, gives a fact
 * without details under its media type. */
enum error evidence_document(const struct evidence_layer *layer, struct refusal *refusal);
/* An in-toto statement without an envelope. Statements about other images are ignored. */
enum error evidence_statement(const struct evidence_layer *layer, struct refusal *refusal);

#endif
