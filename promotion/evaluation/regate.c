#include "promotion/evaluation/regate.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/sentence.h"

/* A gate of type "any" may have parts such as approvals, which only a real promotion can pass. If
 * its evidence is not enough, the image might still pass, so the result is unknown. */
static void decide_gate(struct gate_input input, const struct gate *gate, struct gate_outcome *out)
{
    struct gate parts[GATE_PARTS_MAX], narrowed = *gate;

    narrowed.parts = parts;
    narrowed.n_parts = 0;
    for (size_t i = 0; i < gate->n_parts; i++) {
        if (gate_is_about_evidence(&gate->parts[i])) {
            parts[narrowed.n_parts++] = gate->parts[i];
        }
    }
    input.gate = &narrowed;
    gate_answer(&input, out);
    if (narrowed.n_parts < gate->n_parts && out->result == GATE_FAIL) {
        out->result = GATE_PENDING;
    }
}

static json_t *outcome_json(const struct gate_outcome *outcome)
{
    return json_pack(
        "{s:s, s:s, s:s, s:s, s:o}", "id", outcome->id, "type", outcome->type, "result",
        outcome->result == GATE_PENDING ? "unknown" : gate_result_name(outcome->result), "code",
        outcome->code, "detail", sentence_json(bytes_of_string(outcome->text)));
}

enum regate_result regate_decide(const struct regate *image, json_t *gates)
{
    const struct stage *stage = image->stage;
    struct promotion_item item = {
        .source = image->repository, .target = image->repository, .root = *image->digest};
    const struct promotion promotion = {.kind = bytes_of_string(promotion_kind_name(KIND_PROMOTE)),
                                        .to = bytes_of_string(stage->name),
                                        .items = &item,
                                        .n_items = 1};
    const struct gate_input input = {.txn = image->txn,
                                     .stage = stage,
                                     .promotion = &promotion,
                                     .now_ms = image->now_ms,
                                     .asker = image->asker};
    enum regate_result worst = REGATE_UNCHECKED;

    for (size_t i = 0; i < stage->n_gates; i++) {
        struct gate_outcome outcome;
        enum regate_result result;

        if (!gate_is_about_evidence(&stage->gates[i])) {
            continue;
        }
        decide_gate(input, &stage->gates[i], &outcome);
        if (outcome.result != GATE_PASS) {
            json_array_append_new(gates, outcome_json(&outcome));
        }
        result = gate_result_passes(outcome.result) ? REGATE_PASS
                 : outcome.result == GATE_FAIL      ? REGATE_FAIL
                                                    : REGATE_UNKNOWN;
        worst = result > worst ? result : worst;
    }
    return worst;
}

bool regate_is_image(const struct regate *image)
{
    return scope_may_be_image(image->txn, image->repository, image->digest);
}

bool regate_has_gates(const struct stage *stage)
{
    for (size_t i = 0; i < stage->n_gates; i++) {
        if (gate_is_about_evidence(&stage->gates[i])) {
            return true;
        }
    }
    return false;
}

json_t *regate_ids_json(const struct stage *stage)
{
    json_t *ids = json_array();

    for (size_t i = 0; i < stage->n_gates; i++) {
        if (gate_is_about_evidence(&stage->gates[i])) {
            json_array_append_new(ids, json_string(stage->gates[i].id));
        }
    }
    return ids;
}
