#ifndef PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_FORWARD_H
#define PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_FORWARD_H

#include "base/bytes.h"
#include "base/error.h"

/* The rules of forward_only for rollbacks. They run in apply, so a change needs a feature level. */

struct catalog_txn;
struct digest;
struct promotion;
struct stage;

/* Undoing a rollback withdraws the release that it had restored, although nobody found fault with
 * that release. If the image is withdrawn only for that reason, this returns when it was first
 * restored. Otherwise, and below LEVEL_11, it returns 0. */
uint64_t rollback_undone_restore_ms(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *digest);

/* Returns ERROR_CONFLICT with a sentence in two cases. The planned rollback would undo an earlier
 * rollback or withdrawal, and its user has not chosen the revision. Or the same user has made this
 * rollback before, with the same reason. */
enum error rollback_check_forward(struct catalog_txn *txn, const struct stage *stage,
                                  const struct promotion *rollback, struct reason *why);

/* ERROR_CONFLICT with a sentence: the withdrawal would leave the repository without a current
 * release. */
enum error rollback_check_release_stays(struct catalog_txn *txn, const struct stage *stage,
                                        const struct promotion *promotion, struct bytes repository,
                                        struct reason *why);

#endif
