#ifndef PROMOTION_RELEASES_ROLLBACK_FORWARD_H
#define PROMOTION_RELEASES_ROLLBACK_FORWARD_H

#include "base/error.h"

/* The rules of forward_only for rollbacks. They run in apply, so a change needs a feature level. */

struct catalog_txn;
struct promotion;
struct stage;

/* Returns ERROR_CONFLICT with a sentence in two cases. The planned rollback would undo an earlier
 * rollback or withdrawal, and its user has not chosen the revision. Or the same user has made this
 * rollback before, with the same reason. */
enum error rollback_check_forward(struct catalog_txn *txn, const struct stage *stage,
                                  const struct promotion *rollback, struct reason *why) MUST_USE;

#endif
