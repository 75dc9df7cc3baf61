#ifndef PROMOTION_GATES_VEX_CLAIMS_H
#define PROMOTION_GATES_VEX_CLAIMS_H

#include "promotion/reports/scan_match.h"

#include <jansson.h>

/* What OpenVEX says about the findings of one report. Private to the gate "vulnerabilities". Pure,
 * for any thread. */

struct vex_claims {
    json_t *by_id;  /* Private. By ID in capitals: lists of {statement, purls, origin}. */
    size_t n_steps; /* Comparisons so far. */
};

/* question: from vex_question(), or NULL. The claims keep no reference to the report. */
void vex_claims_open(const json_t *question, const struct scan_report *report,
                     struct vex_claims *out);
void vex_claims_close(struct vex_claims *claims);

/* Does any statement name one of these IDs? */
bool vex_claims_mention(const struct vex_claims *claims, struct scan_texts ids);

/* The newest statement about the vulnerability with these IDs, in a package as a part of one
 * module ("": unknown). Of several with the same time, one that does not exempt wins. After
 * VERDICT_EXEMPT, *origin is its {"signer", "document", "status"}, borrowed from the claims. */
enum scan_verdict vex_claims_ask(struct vex_claims *claims, struct scan_texts ids,
                                 const struct scan_package *package, const char *module,
                                 json_t **origin);

#endif
