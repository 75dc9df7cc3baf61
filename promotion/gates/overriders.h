#ifndef PROMOTION_GATES_OVERRIDERS_H
#define PROMOTION_GATES_OVERRIDERS_H

#include "base/bytes.h"
#include "promotion/record/promotion.h"

/* Whose overrides (promotion/holds/override.h) count for a gate. */

struct gate;
struct stage;

/* Takes the next id from an override's list of gates. Returns false at its end. */
bool override_next_gate(struct bytes *rest, struct bytes *id);
bool override_names_gate(struct bytes gates, const char *wanted);
/* Is the override for this plan, not expired, and by somebody who may still give it? */
bool override_counts(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion *promotion, const struct override *override,
                     uint64_t now_ms);

struct overriders {
    struct bytes accounts[OVERRIDES_MAX]; /* One for each person. Borrowed from the promotion. */
    size_t n;
    bool prevail; /* The promotion need not pass the gate. */
};

/* It finds nobody if the gate cannot be overridden. */
void overriders_find(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                     const struct promotion *promotion, uint64_t now_ms, struct overriders *out);

#endif
