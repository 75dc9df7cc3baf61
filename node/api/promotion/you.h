#ifndef NODE_API_PROMOTION_YOU_H
#define NODE_API_PROMOTION_YOU_H

#include "base/error.h"
#include "promotion/evaluation/evaluate.h"

#include <jansson.h>

/* The caller's possible actions on an open promotion, by the same rules as in the log. */

struct catalog_txn;
struct exchange;
struct promotion;

struct promotion_you {
    bool may_approve, may_reject, may_override, may_exempt, may_cancel;
    bool may_except; /* Findings of a scan block it, and the caller may propose an exception. */
    /* For may_override: the ids of the gates, which are borrowed from the evaluation. */
    const char *overridable[EVALUATION_GATES_MAX];
    size_t n_overridable;
    bool is_awaited;        /* An approval is missing, and the caller may give it. */
    bool approval_finishes; /* With that approval, every gate would pass. */
    bool owns_requester; /* The requester is another account of the same person, such as a robot. */
    struct reason why_not; /* The reason why the caller may not approve; "" if the caller may. */
};

/* Returns true if the caller has the approve permission on every target. A token or a key may allow
 * less than its owner's permissions. This needs no evaluation. */
bool login_lets_approve(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct promotion *promotion);
/* Apply judges decisions by the account. This checks that they are also within the limits of the
 * caller's key: approve on every target, or for a cancellation promote on the source instead.
 * Returns ERROR_DENIED. */
enum error login_check_decision(const struct exchange *exchange, const struct promotion *promotion,
                                bool is_cancel, struct reason *why);
/* promotion: after evaluate_stored(). pipeline: NULL if it no longer exists. */
void promotion_you_find(struct exchange *exchange, struct catalog_txn *txn,
                        const struct pipeline *pipeline, const struct promotion *promotion,
                        const struct evaluation *evaluation, struct promotion_you *out);
/* The member "you" of the schema Promotion in docs/openapi.yaml. The caller owns it. */
json_t *promotion_you_json(const struct promotion_you *you);

#endif
