#ifndef PROMOTION_HOLDS_OVERRIDE_H
#define PROMOTION_HOLDS_OVERRIDE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* Break-glass: at least two people from the stage's "override" let a promotion pass the gates that
 * they name, for a limited time and for one plan only. The gate's own result stays on record, with
 * the people who overrode it. Gates marked "mandatory" cannot be overridden, nor can checks that
 * are not gates: moved tags, missing copies, quarantines and the hold after a rollback.
 *
 * From LEVEL_9 on, the override of an approvals gate needs at least one person whom that
 * gate does not rule out as the requester or a builder.
 *
 * If the stage has "freezes": true, the same people can exempt a promotion from the freezes that
 * cover it at that moment. An exemption is stored as an override of its own, whose list of gates
 * has "freeze:ID" for each freeze. No gate can have such an id. */

constexpr int EXEMPTION_FREEZES_MAX = 8; /* Freezes in one exemption. */

struct catalog_txn;
struct command_id;
struct gate;
struct gate_outcome;
struct override;
struct promotion;
struct stage;

/* Turn an outcome that does not pass into GATE_OVERRIDDEN if enough people overrode the gate. */
void override_decide(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                     const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out);

/* Is this override an exemption from the freeze with this id, and is it valid at now_ms? */
bool override_exempts(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *promotion, const struct override *override,
                      struct bytes freeze, uint64_t now_ms);

/* Check that actor may override gates of the stage under the current rules. ERROR_NOT_ELIGIBLE with
 * a sentence. */
enum error override_check(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct bytes actor,
                          struct reason *why);

/* Check that people can override these gates, whose ids are joined by commas. ERROR_NOT_ELIGIBLE
 * with a sentence. */
enum error override_check_gates(struct catalog_txn *txn, const struct stage *stage,
                                struct bytes gates, struct reason *why);

/* gates: ids joined by commas. ttl_ms 0: as long as the stage allows. The result is a
 * promotion_result. Its status is ERROR_NOT_ELIGIBLE if the actor may not override. */
void command_promotion_override(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes promotion, struct bytes gates, struct bytes reason,
                                uint64_t ttl_ms, const struct digest *plan_hash);
/* The same, with an exemption from freezes. gates may be empty. Needs LEVEL_8. */
void command_promotion_exempt(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, struct bytes gates, struct bytes reason,
                              uint64_t ttl_ms, const struct digest *plan_hash);

#endif
