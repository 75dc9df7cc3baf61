#ifndef PROMOTION_EVALUATION_RELEASE_CHECK_H
#define PROMOTION_EVALUATION_RELEASE_CHECK_H

#include <stdbool.h>

/* The check "releases". A promotion is superseded if a release changed in its target after its
 * user decided: it would bring back an image that was withdrawn since the request, or it is a
 * rollback that would undo a promotion which its preview did not show. */

struct catalog_txn;
struct gate_outcome;
struct promotion;

/* Returns true, with a failed outcome, if the planned promotion can no longer commit. */
bool release_check_fails(struct catalog_txn *txn, const struct promotion *promotion,
                         struct gate_outcome *out);

#endif
