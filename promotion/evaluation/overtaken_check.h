#ifndef PROMOTION_EVALUATION_OVERTAKEN_CHECK_H
#define PROMOTION_EVALUATION_OVERTAKEN_CHECK_H

#include <stdint.h>

/* The check "overtaken". An open promotion keeps its images from retention, so one that nobody
 * wants any more has to end. It is superseded once it has waited for OVERTAKEN_DAYS and each of its
 * images was overtaken in the target, or has been withdrawn in the source for that long.
 *
 * It does not end at once, because requests may be approved in any order, and a rollback may take
 * the later release out again. Only an automatic promotion does, from LEVEL_12 on. Rollbacks and
 * syncs never end this way. */

constexpr unsigned OVERTAKEN_DAYS = 7;

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct stage;

/* Returns true, with a failed outcome, if the planned promotion has to end. */
bool overtaken_check_fails(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, uint64_t now_ms,
                           struct gate_outcome *out);

#endif
