#ifndef PROMOTION_EVALUATION_MIGRATIONS_LEVEL_11_H
#define PROMOTION_EVALUATION_MIGRATIONS_LEVEL_11_H

/* The parts of the check "releases" (promotion/evaluation/release_check.h) that apply only below
 * LEVEL_12. They are frozen, because old logs must replay to the same results. Each returns true
 * after it has written a failure. */

struct catalog_txn;
struct gate_outcome;
struct promotion;
struct promotion_item;
struct stage;

bool level_10_has_turned_back(struct catalog_txn *txn, const struct promotion *rollback,
                              struct gate_outcome *out);
bool level_11_has_undone_tag(struct catalog_txn *txn, const struct promotion *promotion,
                             const struct promotion_item *item, struct gate_outcome *out);
bool level_11_release_blocks(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion *promotion, struct gate_outcome *out);

#endif
