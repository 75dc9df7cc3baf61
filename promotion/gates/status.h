#ifndef PROMOTION_GATES_STATUS_H
#define PROMOTION_GATES_STATUS_H

#include <stdint.h>

struct catalog_txn;
struct promotion;
struct stage;

/* In apply, when the promotion commits: keep the reports that the stage's "status" gates count for
 * it (promotion/record/kept_checks.h). Does nothing below LEVEL_9, or without such gates. */
void status_keep_checks(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms);

#endif
