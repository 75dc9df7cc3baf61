#ifndef PROMOTION_GATES_APPROVALS_H
#define PROMOTION_GATES_APPROVALS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The rights to approve or reject a promotion. */

struct catalog_txn;
struct gate;
struct gate_input;
struct promotion;
struct stage;

/* True if actor has the right "approve" on every target, and is still the account that decided at
 * decided_ms. */
bool gates_may_approve(struct catalog_txn *txn, const struct promotion *promotion,
                       struct bytes actor, uint64_t decided_ms);
/* Check that actor may approve or reject under the current rules. stage: the target of the
 * promotion. ERROR_NOT_ELIGIBLE with a sentence. */
enum error gates_check_approver(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *promotion, struct bytes actor,
                                bool is_approval, struct reason *why) MUST_USE;

/* Append whom the gate waits for, as a sentence would name them: "managers", "alice or bob". One
 * text for each rule that lacks approvals and names people, unless the list has it. Of an any-gate,
 * those of its first gate of approvals. */
void approvals_name_awaited(const struct gate_input *input, json_t *names);

/* For warnings: true if one approval may count for a rule of each gate or, if both are the same,
 * for two of its rules. False for other types of gates, and where "distinct: false" says that this
 * is meant. */
bool approvals_may_count_twice(const struct gate *gate, const struct gate *other);

#endif
