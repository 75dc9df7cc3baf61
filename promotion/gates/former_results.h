#ifndef PROMOTION_GATES_FORMER_RESULTS_H
#define PROMOTION_GATES_FORMER_RESULTS_H

#include <stdint.h>

/* What a gate needs to know about a kept result (promotion/record/signed_results.h) that the
 * pipeline's present keys may no longer verify. Private to promotion/gates/. */

struct evidence_case;
struct evidence_fact;
struct evidence_finding;
struct signed_result;

/* True if the case's pipeline verified the result, or took its evidence over from a pipeline that
 * has been deleted since. */
bool former_result_counts(const struct evidence_case *one, const struct signed_result *result);
/* True for a pass that only a verifier from below LEVEL_12 has accepted. It may be by a fork that
 * signed as the identity, so from that level on it ends no failure. */
bool former_result_is_doubtful(const struct evidence_case *one, const struct signed_result *result);
/* True if a finding under the present keys has the same statement by the same key. The finding is
 * borrowed from the transaction. */
bool former_result_is_verified(const struct evidence_case *one, const struct evidence_fact *fact,
                               struct evidence_finding *out);
/* The time of day since which the pipeline has no key or identity with the id of the fact's signer.
 * A revoked one counts as removed. 0: it still has one. */
uint64_t former_signer_removed_ms(const struct evidence_case *one,
                                  const struct evidence_fact *fact);

#endif
