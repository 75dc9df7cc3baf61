#include "node/api/promotion/you.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/access/owner_rights.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/brief.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/holds/override.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "promotion/wording/migrations/remedy.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>
#include <string.h>

bool login_lets_approve(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (!exchange_may_in(exchange, txn, ACTION_APPROVE, promotion->items[i].target)) {
            return false;
        }
    }
    return true;
}

/* The same person, with any account. */
static bool has_approved(struct catalog_txn *txn, const struct promotion *promotion,
                         struct bytes actor)
{
    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];

        if (approval->is_approval && digest_equal(&approval->plan_hash, &promotion->plan_hash) &&
            people_same(txn, approval->actor, actor)) {
            return true;
        }
    }
    return false;
}

static bool waits_for_people(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (evaluation->gates[i].result == GATE_PENDING && evaluation->gates[i].is_for_people) {
            return true;
        }
    }
    return false;
}

/* Does the outcome stop the promotion, although people can override it? A built-in check may have
 * the same id as a gate. */
static bool is_overridable(struct catalog_txn *txn, const struct stage *stage,
                           const struct gate_outcome *outcome)
{
    struct reason ignored;

    return !gate_result_passes(outcome->result) &&
           (view_gate_of(stage, outcome) != NULL || strcmp(outcome->type, HISTORY_CHECK) == 0) &&
           override_check_gates(txn, stage, bytes_of_string(outcome->id), &ignored) == OK;
}

/* A lead's exception needs the vote of a pipeline that belongs to the lead's team. */
static bool may_create_exception(const struct exchange *exchange, struct catalog_txn *txn,
                                 const struct pipeline *pipeline)
{
    struct bytes owner = catalog_owner(txn, OWNED_PIPELINE, bytes_of_string(pipeline->name));
    struct access_view access;

    exchange_view_access(exchange, txn, &access);
    return owner_may_change(&access, pipeline->changes.min > 0 ? owner : BYTES_NONE);
}

/* Exceptions are for findings, and do not replace a missing or incomplete scan. */
static bool fails_by_findings(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (evaluation->gates[i].result == GATE_FAIL &&
            gate_brief_names_findings(bytes_of_string(evaluation->gates[i].code))) {
            return true;
        }
    }
    return false;
}

/* Is the promotion blocked by a freeze from which people may exempt it? */
static bool has_to_exempt(const struct stage *stage, const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates && stage->overrides_freezes; i++) {
        if (evaluation->gates[i].result == GATE_FAIL &&
            strcmp(evaluation->gates[i].code, "FROZEN") == 0) {
            return true;
        }
    }
    return false;
}

/* Does the gate with this outcome pass, at least for the promotion with a further approval? */
static bool would_pass(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *approved, const struct gate_outcome *outcome,
                       uint64_t now_ms)
{
    struct gate_outcome then;

    for (size_t i = 0; i < stage->n_gates && outcome->is_for_people; i++) {
        if (!gate_result_passes(outcome->result) && strcmp(outcome->id, stage->gates[i].id) == 0) {
            gate_decide(txn, stage, &stage->gates[i], approved, now_ms, &then);
            return gate_result_passes(then.result);
        }
    }
    return gate_result_passes(outcome->result);
}

/* The gates themselves are asked, since rules may want several groups, or different people. */
static bool approval_finishes(struct exchange *exchange, struct catalog_txn *txn,
                              const struct stage *stage, const struct promotion *promotion,
                              const struct evaluation *evaluation)
{
    uint64_t now_ms = agreed_time_ms(exchange_worker(exchange));
    size_t n = promotion->n_approvals;
    struct promotion approved = *promotion;
    bool passes = n < APPROVALS_MAX;

    approved.approvals = memory_zero_array(n + 1, sizeof *approved.approvals);
    for (size_t i = 0; i < n; i++) {
        approved.approvals[i] = promotion->approvals[i];
    }
    approved.approvals[approved.n_approvals++] =
        (struct approval){.actor = exchange_actor(exchange),
                          .is_approval = true,
                          .plan_hash = promotion->plan_hash,
                          .time_ms = stamp_now(txn, now_ms)};
    for (size_t i = 0; i < evaluation->n_gates && passes; i++) {
        passes = would_pass(txn, stage, &approved, &evaluation->gates[i], now_ms);
    }
    free(approved.approvals);
    return passes;
}

static void find_in_stage(struct bytes actor, struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, const struct evaluation *evaluation,
                          struct promotion_you *out)
{
    struct reason ignored;

    out->may_approve = gates_check_approver(txn, stage, promotion, actor, true, &out->why_not) ==
                       OK;
    if (!out->may_approve) {
        approvals_explain_exclusion(txn, stage, actor, &out->why_not);
        approvals_explain_key(txn, stage, promotion, actor, &out->why_not);
    }
    out->may_reject = out->may_approve ||
                      gates_check_approver(txn, stage, promotion, actor, false, &ignored) == OK;
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (is_overridable(txn, stage, &evaluation->gates[i])) {
            out->overridable[out->n_overridable++] = evaluation->gates[i].id;
        }
    }
    out->may_override = out->n_overridable > 0 &&
                        override_check(txn, stage, promotion, actor, &ignored) == OK;
    out->may_exempt = has_to_exempt(stage, evaluation) &&
                      override_check(txn, stage, promotion, actor, &ignored) == OK;
    if (out->may_approve && has_approved(txn, promotion, actor)) {
        out->may_approve = false;
        reason_set(&out->why_not, "you have approved it");
    }
    out->is_awaited = out->may_approve && waits_for_people(evaluation);
}

static bool key_lets_decide(const struct exchange *exchange, struct catalog_txn *txn,
                            const struct promotion *promotion, bool is_cancel)
{
    bool is_requester = bytes_equal(exchange_actor(exchange), promotion->requester);

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!exchange_key_allows(exchange, txn, ACTION_APPROVE, item->target) &&
            !(is_cancel && is_requester &&
              exchange_key_allows(exchange, txn, ACTION_PROMOTE, item->source))) {
            return false;
        }
    }
    return true;
}

enum error login_check_decision(const struct exchange *exchange, const struct promotion *promotion,
                                bool is_cancel, struct reason *why)
{
    return key_lets_decide(exchange, NULL, promotion, is_cancel)
               ? OK
               : fail(why, ERROR_DENIED,
                      "this key is limited to fewer permissions than this decision needs: log in "
                      "with another key");
}

void promotion_you_find(struct exchange *exchange, struct catalog_txn *txn,
                        const struct pipeline *pipeline, const struct promotion *promotion,
                        const struct evaluation *evaluation, struct promotion_you *out)
{
    const struct stage *stage = pipeline != NULL ? pipeline_stage(pipeline, promotion->to) : NULL;
    struct bytes actor = exchange_actor(exchange);

    *out = (struct promotion_you){.may_cancel = bytes_equal(actor, promotion->requester) &&
                                                key_lets_decide(exchange, txn, promotion, true)};
    out->owns_requester =
        !bytes_equal(actor, promotion->requester) &&
        bytes_equal(catalog_person(txn, actor), catalog_person(txn, promotion->requester));
    out->may_except = stage != NULL && fails_by_findings(evaluation) &&
                      may_create_exception(exchange, txn, pipeline);
    if (!login_lets_approve(exchange, txn, promotion)) {
        reason_set(&out->why_not, "you need the approve permission on every target repository");
        return;
    }
    out->may_cancel = out->may_cancel || gates_may_approve(txn, promotion, actor, UINT64_MAX);
    if (stage != NULL) {
        find_in_stage(actor, txn, stage, promotion, evaluation, out);
        out->approval_finishes = out->is_awaited &&
                                 approval_finishes(exchange, txn, stage, promotion, evaluation);
    } else {
        reason_set(&out->why_not, "its stage is no longer in the pipeline");
    }
}

json_t *promotion_you_json(const struct promotion_you *you)
{
    const struct {
        bool may;
        const char *name;
    } all[] = {{you->may_approve, "approve"},   {you->may_reject, "reject"},
               {you->may_override, "override"}, {you->may_exempt, "exempt"},
               {you->may_except, "except"},     {you->may_cancel, "cancel"}};
    json_t *may = json_array(), *overridable = you->may_override ? json_array() : NULL;
    char shown[REMEDY_SIZE];

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (all[i].may) {
            json_array_append_new(may, json_string(all[i].name));
        }
    }
    for (size_t i = 0; overridable != NULL && i < you->n_overridable; i++) {
        json_array_append_new(overridable, json_string(you->overridable[i]));
    }
    remedy_respell_in_error(you->why_not.text, shown, sizeof shown);
    return json_pack("{s:o, s:o*, s:o*, s:b, s:o}", "may", may, "overridable", overridable,
                     "owns_requester", you->owns_requester ? json_true() : NULL,
                     "approval_finishes", (int)you->approval_finishes, "why_not",
                     you->may_approve ? json_null() : json_of_text(bytes_of_string(shown)));
}
