#ifndef PROMOTION_EVIDENCE_FACTS_H
#define PROMOTION_EVIDENCE_FACTS_H

#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

/* Facts about evidence: packing them for the log, and the queries of gates. */

struct buffer;
struct digest;
struct evidence_fact;
struct evidence_facts;
struct evidence_filter;
struct unpacker;

void evidence_facts_init(struct evidence_facts *facts);
void evidence_facts_release(struct evidence_facts *facts);

/* Append a fact as one msgpack array with its version. Deterministic. */
void evidence_fact_pack(struct buffer *out, const struct evidence_fact *fact);
/* Read one; its bytes are borrowed from the input. An unknown version is an error that sticks to
 * in. */
void evidence_fact_unpack(struct unpacker *in, struct evidence_fact *out);

/* For apply, pure: true if the fact is about this subject, was made under this revision of the
 * trust, and is still valid at now_ms. The verifier's revision is not checked here, since members
 * of different versions have to agree: promotion/record/findings.h compares it with the state. */
bool evidence_fact_holds(const struct evidence_fact *fact, const struct digest *subject,
                         uint64_t trust_revision, uint64_t now_ms);

#define EVIDENCE_VSA         "https://slsa.dev/verification_summary/v1"
#define EVIDENCE_FAILED_CODE "VERIFICATION_FAILED"
#define EVIDENCE_FAILED_TEXT "the summary does not say PASSED"

/* True for a verification summary that does not say PASSED. Such a fact only revokes earlier
 * summaries of its verifier, or of all if it names none. For all else it is a refusal with the code
 * and text above, and below LEVEL_8 it is also stored as one. */
bool evidence_fact_is_failure(const struct evidence_fact *fact);

/* True for the predicate types of SLSA provenance that gates can read. */
bool evidence_type_is_provenance(struct bytes predicate_type);

bool evidence_fact_matches(const struct evidence_fact *fact, const struct evidence_filter *filter);
/* The number of signers of the matching facts. A signer is its name in the trust, however many
 * certificates it has. A key or a certificate that has several names counts for only one of them,
 * and all that have the same names count once. At most EVIDENCE_SIGNATURES_MAX facts are read.
 * Unsigned facts do not count. */
size_t evidence_count_distinct(const struct evidence_fact *facts, size_t n,
                               const struct evidence_filter *filter);
/* The rule of LEVEL_11: two certificates with the same two names count twice. */
size_t evidence_count_names(const struct evidence_fact *facts, size_t n,
                            const struct evidence_filter *filter);
/* The rule below LEVEL_11: each key, or each subject of a certificate, counts once. */
size_t evidence_count_signers(const struct evidence_fact *facts, size_t n,
                              const struct evidence_filter *filter);

#endif
