#ifndef PROMOTION_EVIDENCE_CI_RUN_H
#define PROMOTION_EVIDENCE_CI_RUN_H

#include "base/error.h"

#include <jansson.h>

/* What a CA has certified about the CI run that signed, and what an identity may require of it. The
 * subject of a certificate names a workflow file, which any fork or branch can call. Only these
 * claims say who ran it. Nothing here reads a certificate, so apply may call these functions. */

constexpr int CI_CLAIM_MAX = 511;

enum ci_claim {
    /* An identity can require these. */
    CI_REPOSITORY, /* https://github.com/acme/shop */
    CI_REPOSITORY_ID,
    CI_OWNER, /* https://github.com/acme */
    CI_OWNER_ID,
    CI_REF, /* refs/heads/main */
    CI_TRIGGER,
    CI_RUNNER,
    /* These are only compared with provenance. */
    CI_COMMIT,
    CI_WORKFLOW, /* The file with the job that signed, and its ref. */
    CI_CLAIMS
};

/* An empty text means that the certificate does not say. */
struct ci_run {
    char claims[CI_CLAIMS][CI_CLAIM_MAX + 1];
};

/* Its name in messages, which is its key in a pipeline's file if it has one. */
const char *ci_claim_name(enum ci_claim claim);

/* The members of an identity for the claims that it can require, in their order. Ends with NULL. */
extern const char *const ci_run_members[];

/* Checks the shape of those members. ERROR_INVALID with a sentence that begins with place. */
enum error ci_run_check_members(const json_t *identity, const char *place, struct reason *why);
/* True if the identity has any of them. */
bool ci_run_is_required(const json_t *identity);
/* True if the identity has a repository or an owner, by name or by ID, even as a wildcard. */
bool ci_run_states_repository(const json_t *identity);
/* True if the identity accepts only certain repositories, or only those of certain owners. */
bool ci_run_restricts_repository(const json_t *identity);

/* Returns a copy of the checked identity with the requirements that it leaves unsaid, for a
 * certificate whose subject it matches. The caller owns the copy.
 * - Without a repository or an owner, the run must be in a repository that its subject names.
 * - Without a ref, the run must have the ref in its subject.
 * Both apply only if the certificate names a workflow, and has that claim. Pure. */
json_t *ci_run_complete(const json_t *identity, const char *subject, const struct ci_run *run);
/* True if somebody without write access may have caused the run (ci_event.h), and the completed
 * identity names neither a trigger nor the ref of that pull request. False if the certificate,
 * whose subject this is, names no event. */
bool ci_run_is_of_outsider(const json_t *identity, const char *subject, const struct ci_run *run);

/* Returns how many requirements of the checked identity the run does not meet. If there is one,
 * *first is the first. A claim that the certificate lacks meets no requirement. */
unsigned ci_run_count_unmet(const json_t *identity, const struct ci_run *run, enum ci_claim *first);
/* Writes what the checked identity accepts for that claim, for a message. Cuts a long text. */
void ci_run_describe(const json_t *identity, enum ci_claim claim, char *out, size_t size);

#endif
