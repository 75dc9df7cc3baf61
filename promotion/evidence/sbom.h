#ifndef PROMOTION_EVIDENCE_SBOM_H
#define PROMOTION_EVIDENCE_SBOM_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* SBOMs as evidence, reduced to the details that facts keep. */

struct refusal;

#define SBOM_MODEL_TYPE "machine-learning-model" /* A type of component in CycloneDX. */

/* Read an SBOM, SPDX 2 or CycloneDX, given as JSON or as a string that holds the JSON. */
enum error report_sbom(const json_t *document, json_t *details, struct refusal *refusal);
/* True for the predicate types of SBOMs, in any version. */
bool sbom_is_type(struct bytes predicate_type);
/* Drop the names of plain files from the details of an SBOM. Returns false if they have none. */
bool sbom_omit_files(json_t *details);

#endif
