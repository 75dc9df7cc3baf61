#ifndef PROMOTION_EVIDENCE_IDENTITY_FAULT_H
#define PROMOTION_EVIDENCE_IDENTITY_FAULT_H

#include <jansson.h>

/* Identities that match no certificate, or those of signers whom their author has not named. The
 * rules follow what Fulcio certifies for GitHub Actions, GitLab CI and CircleCI. */

/* All texts are static. */
struct identity_fault {
    const char *cause; /* NULL: nothing is wrong. */
    const char *remedy;
    bool is_too_wide; /* Otherwise it matches too little. */
};

/* trust: a checked trust, or a pipeline, that has the identity. Pure. */
struct identity_fault identity_fault_find(const json_t *trust, const json_t *identity);

#endif
