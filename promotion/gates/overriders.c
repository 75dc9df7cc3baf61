#include "promotion/gates/overriders.h"

#include "promotion/gates/approvals.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

bool override_next_gate(struct bytes *rest, struct bytes *id)
{
    ptrdiff_t comma = bytes_find(*rest, ',');
    size_t size = comma < 0 ? rest->size : (size_t)comma;

    *id = bytes_slice(*rest, 0, size);
    *rest = bytes_slice(*rest, comma < 0 ? size : size + 1, rest->size);
    return id->size > 0;
}

bool override_names_gate(struct bytes gates, const char *wanted)
{
    struct bytes id;

    while (override_next_gate(&gates, &id)) {
        if (bytes_equal_string(id, wanted)) {
            return true;
        }
    }
    return false;
}

bool override_counts(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion *promotion, const struct override *override,
                     uint64_t now_ms)
{
    return digest_equal(&override->plan_hash, &promotion->plan_hash) &&
           now_ms < stamp_deadline(txn, override->time_ms, override->until_ms) &&
           approvers_include(txn, &stage->override, override->actor) &&
           gates_may_approve(txn, promotion, override->actor, override->time_ms);
}

void overriders_find(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                     const struct promotion *promotion, uint64_t now_ms, struct overriders *out)
{
    struct bytes people[OVERRIDES_MAX];
    bool has_outsider = replays_below(txn, LEVEL_9); /* Earlier levels need none. */

    *out = (struct overriders){.n = 0};
    if (gate->is_mandatory || stage->override.min == 0) {
        return;
    }
    for (size_t i = 0; i < promotion->n_overrides; i++) {
        const struct override *override = &promotion->overrides[i];

        if (!override_names_gate(override->gates, gate->id) ||
            !override_counts(txn, stage, promotion, override, now_ms)) {
            continue;
        }
        has_outsider = has_outsider || !approvals_rule_out(txn, gate, promotion, override->actor);
        if (people_add(txn, override->actor, people, out->n) > out->n) {
            out->accounts[out->n++] = override->actor;
        }
    }
    out->prevail = out->n >= stage->override.min && has_outsider;
}
