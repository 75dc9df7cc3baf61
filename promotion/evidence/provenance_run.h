#ifndef PROMOTION_EVIDENCE_PROVENANCE_RUN_H
#define PROMOTION_EVIDENCE_PROVENANCE_RUN_H

#include "base/error.h"

#include <jansson.h>

/* A job writes its own provenance, and can claim anything there. Its certificate comes from the CA,
 * so the two must agree wherever both say something. */

struct refusal;
struct signer;
struct statement;

/* details: what evidence_predicate() has read from the statement, which gates will compare. Returns
 * OK for statements that are no SLSA provenance. ERROR_DENIED with the refusal. */
enum error provenance_check_run(const struct statement *statement, const json_t *details,
                                const struct signer *signer, struct refusal *refusal);

#endif
