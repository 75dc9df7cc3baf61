#ifndef PROMOTION_EVIDENCE_NOTATION_H
#define PROMOTION_EVIDENCE_NOTATION_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/private.h"

/* Notary Project signatures: the checks that JWS and COSE share. */

struct refusal;

enum notation_header notation_header(struct bytes name);
/* Note that the signer marked this header as critical. ERROR_DENIED: the header is unknown. */
enum error notation_add_critical(struct notation *notation, struct bytes name,
                                 struct refusal *refusal);
enum error evidence_notation(const struct evidence_layer *layer, const struct notation *notation,
                             struct refusal *refusal);

#endif
