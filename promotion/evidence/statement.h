#ifndef PROMOTION_EVIDENCE_STATEMENT_H
#define PROMOTION_EVIDENCE_STATEMENT_H

#include "base/error.h"

#include <jansson.h>

/* in-toto statements. */

struct digest;
struct refusal;
struct statement;

/* Read a statement (v0.1 or v1), which must be about the subject. out borrows from document. */
enum error statement_read(const json_t *document, const struct digest *subject,
                          struct statement *out, struct refusal *refusal);
/* If the statement has an SBOM, frees all of its document but the predicate and its type. An SBOM
 * in a string is parsed later, and two large trees would not fit in memory. */
void statement_keep_only_sbom(json_t *document, struct statement *statement);

#endif
