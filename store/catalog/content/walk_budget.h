#ifndef STORE_CATALOG_CONTENT_WALK_BUDGET_H
#define STORE_CATALOG_CONTENT_WALK_BUDGET_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Each walk over an image has a limit, but one request can make thousands of walks, over indexes
 * that all lead to the same large parts. So the walks of a request share a budget. A step is one
 * entry of an index, one layer, or one attachment.
 *
 * The first WALK_FREE_STEPS of each walk are free, and cover an ordinary image. Such images are
 * therefore always read whole, also beside another team's huge ones. A larger walk stops short
 * when the budget is spent, just as at its own limit.
 *
 * apply has no budget, since its results must not depend on how this version counts. Commands are
 * tried against the budget before they are proposed. */

struct catalog_txn;

constexpr unsigned WALK_FREE_STEPS = 1000;
/* Enough for the largest promotion with a dozen gates that read all its layers. */
constexpr unsigned WALK_BUDGET_STEPS = 2000000;

/* Private: the transaction's state before the budget. */
struct walk_budget {
    uint64_t walked, walked_max;
};

/* Returns what walk_budget_end() needs. Budgets nest, and an inner one also counts against the
 * outer one. In apply, this does nothing. */
[[nodiscard]] struct walk_budget walk_budget_begin(struct catalog_txn *txn, uint64_t steps);
/* Returns false if a walk has stopped short at this budget, or at an outer one. */
bool walk_budget_end(struct catalog_txn *txn, struct walk_budget outer);

/* Takes n steps from those that the walk has free, or else from the budget. False: it must stop. */
[[nodiscard]] bool walk_steps(struct catalog_txn *txn, size_t *n_free, size_t n);
/* The steps that this transaction has had to pay for, also without a budget. */
uint64_t walk_steps_paid(const struct catalog_txn *txn);
/* Would the next step that is not free fail? */
bool walk_budget_is_spent(const struct catalog_txn *txn);
/* Returns ERROR_TOO_LARGE, with the sentence that names the budget. why may be NULL. */
enum error walk_budget_fail(struct reason *why);

#endif
