#ifndef PROMOTION_EVIDENCE_PREDICATE_H
#define PROMOTION_EVIDENCE_PREDICATE_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Predicates of in-toto statements, reduced to the details that facts keep. */

struct buffer;
struct evidence_fact;
struct refusal;
struct scan_statement;
struct signer;
struct statement;

/* Read the details for facts from a predicate, by its signed type. *list has those of one fact, or
 * of one for each scanner. The whole predicate is kept under "predicate" if it fits. The caller
 * owns *list (json_decref), even after an error. Refuses statements that the signer may not make,
 * and malformed predicates of known types. revision is the verifier's (evidence.h). scans is shared
 * by all calls for one statement, and receives the blobs of its reports. */
enum error evidence_predicate(const struct statement *statement, const struct signer *signer,
                              uint64_t revision, struct scan_statement *scans, json_t **list,
                              struct refusal *refusal);
/* Write the details of the fact without what only few gates read: the whole predicate beside its
 * summary, and the files of an SBOM. Returns false if there is nothing to drop. */
bool predicate_shorten(const struct evidence_fact *fact, struct buffer *out);

#endif
