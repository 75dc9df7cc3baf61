#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/api/promotion/call.h"
#include "node/api/promotion/linked.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/you.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/propose.h"
#include "node/http/response.h"
#include "promotion/gates/approvals.h"
#include "promotion/holds/override.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* Decisions about an open promotion: approve, reject, override, cancel. */

/* The stored refusal of an approval cannot change, so hints about groups and keys are added here.
 */
static void explain_refusal(const struct promotion_call *call, struct bytes id, struct reason *why)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = NULL;
    struct promotion promotion;
    struct catalog_txn txn;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    if (promotion_load(&txn, id, &promotion) == OK) {
        if (policy_load(&txn, promotion.pipeline, &pipeline, NULL) == OK) {
            stage = pipeline_stage(pipeline, promotion.to);
        }
        if (stage != NULL) {
            approvals_explain_exclusion(&txn, stage, exchange_actor(call->exchange), why);
            approvals_explain_key(&txn, stage, &promotion, exchange_actor(call->exchange), why);
        }
        pipeline_release(pipeline);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
}

static void decision_applied(struct promotion_call *call, enum error error,
                             const struct command_result *result)
{
    struct promotion_result decided;

    if (error != OK) {
        promotion_call_fail(call, error, call->propose.why);
    } else if (result->error == ERROR_CONFLICT) {
        exchange_fail_as(call->exchange, 409, "CONFLICT", json_pack("{s:s}", "id", call->id), "%s",
                         result->why.text);
        promotion_call_end(call);
    } else if (result->error != OK) {
        promotion_call_fail(call, result->error, &result->why);
    } else if ((call->linked != NULL ? linked_call_read_results(call, result->body, &decided)
                                     : promotion_result_read(result->body, &decided)) != OK) {
        promotion_call_fail(call, ERROR_CORRUPT, NULL);
    } else if (call->linked != NULL && decided.status == ERROR_CONFLICT) {
        exchange_fail_as(call->exchange, 409, "CONFLICT",
                         json_pack("{s:o}", "id", json_of_text(decided.id)), "%.*s",
                         BYTES_ARG(decided.text));
        promotion_call_end(call);
    } else if (decided.status != OK) {
        struct reason why = {""};

        reason_set(&why, "%.*s", BYTES_ARG(decided.text));
        if (decided.status == ERROR_NOT_ELIGIBLE && call->is_approval) {
            explain_refusal(call, decided.id, &why);
        }
        promotion_hide_refusal(call->exchange, decided.id, decided.status, &why);
        promotion_call_fail(call, decided.status, &why);
    } else if (exchange_is_dry_run(call->exchange)) {
        dry_run_answer(call->exchange, call->propose.difference, false, NULL);
        promotion_call_end(call);
    } else {
        call->is_repeat = decided.is_repeat;
        promotion_call_evaluate_after(call, result);
    }
}

static struct bytes decision_text(const struct promotion_call *call, const char *key)
{
    const char *text = json_member_string(call->decision, key);

    return text != NULL ? bytes_of_string(text) : BYTES_NONE;
}

/* The plan to decide about: the one that the client saw, or by default the current one. If the
 * member is present, it is a condition: an empty text, perhaps from an unset variable, is an error
 * and never means "any plan". */
static enum error decision_plan(const struct promotion_call *call, struct digest *out,
                                struct reason *why)
{
    if (json_object_get(call->decision, "plan_hash") != NULL &&
        digest_parse(decision_text(call, "plan_hash"), out) != OK) {
        return fail(why, ERROR_INVALID,
                    "plan_hash must be the one that the promotion shows, \"sha256:...\"; without "
                    "it, the decision applies to the current plan");
    }
    return OK;
}

static void propose_decision(struct promotion_call *call, const struct digest *plan_hash)
{
    struct buffer out = api_command();
    struct bytes actor = exchange_actor(call->exchange), id = bytes_of_string(call->id);
    struct command_id command;

    command_id_make(&command);
    if (call->linked != NULL) {
        linked_call_write_decision(call, &command, plan_hash, &out);
    } else if (call->kind == CALL_DECIDE) {
        command_promotion_decide(&out, &command, actor, id, call->is_approval,
                                 decision_text(call, "comment"), plan_hash);
    } else if (call->kind == CALL_OVERRIDE &&
               json_is_true(json_object_get(call->decision, "freeze"))) {
        command_promotion_exempt(&out, &command, actor, id, bytes_of_string(call->gates),
                                 decision_text(call, "reason"), call->ttl_ms, plan_hash);
    } else if (call->kind == CALL_OVERRIDE) {
        command_promotion_override(&out, &command, actor, id, bytes_of_string(call->gates),
                                   decision_text(call, "reason"), call->ttl_ms, plan_hash);
    } else {
        command_promotion_cancel(&out, &command, actor, id, decision_text(call, "reason"));
    }
    promotion_call_propose(call, &out, decision_applied);
}

static void decide(struct promotion_call *call)
{
    struct promotion promotion;
    struct catalog_txn txn;
    struct digest plan_hash;
    struct reason why = {""};
    enum error error;
    bool is_known, is_visible;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    is_known = promotion_load(&txn, bytes_of_string(call->id), &promotion) == OK;
    is_visible = is_known && promotion_is_visible(call->exchange, &txn, &promotion);
    catalog_read_end(&txn);
    if (!is_known) {
        promotion_call_fail_unknown(call);
        return;
    }
    plan_hash = promotion.plan_hash;
    error = decision_plan(call, &plan_hash, &why);
    if (error == OK) {
        error = login_check_decision(call->exchange, &promotion, call->kind == CALL_CANCEL, &why);
    }
    if (error == OK && is_visible) {
        error = linked_call_begin_decision(call, &promotion, &why);
    }
    if (!is_visible) {
        promotion_call_fail_unknown(call);
    } else if (error != OK) {
        promotion_call_fail(call, error, &why);
    } else {
        propose_decision(call, &plan_hash);
    }
    promotion_destroy(&promotion);
}

/* The gates of an override, joined by commas. */
static enum error read_gates(struct promotion_call *call, struct reason *why)
{
    const json_t *gates = json_object_get(call->decision, "gates");
    size_t used = 0, i;

    if (!json_is_array(gates) || json_array_size(gates) == 0 ||
        json_array_size(gates) > GATES_MAX) {
        return fail(why, ERROR_INVALID, "gates must list the ids of 1 to %d gates", GATES_MAX);
    }
    for (i = 0; i < json_array_size(gates); i++) {
        const json_t *gate = json_array_get(gates, i);

        if (!json_is_string(gate) ||
            !pipeline_name_is_valid(bytes_of(json_string_value(gate), json_string_length(gate)))) {
            return fail(why, ERROR_INVALID, "gates must be ids, as caisson why shows them");
        }
        used += (size_t)snprintf(call->gates + used, sizeof call->gates - used, "%s%s",
                                 i > 0 ? "," : "", json_string_value(gate));
    }
    return OK;
}

static enum error read_override(struct promotion_call *call, struct reason *why)
{
    bool is_for_freezes = false;
    enum error error = document_bool(call->decision, "body", "freeze", &is_for_freezes, why);

    if (error == OK && (!is_for_freezes || json_object_get(call->decision, "gates") != NULL)) {
        error = read_gates(call, why);
    }
    if (error == OK && decision_text(call, "reason").size == 0) {
        error = fail(why, ERROR_INVALID, "an override requires a reason");
    }
    if (error == OK) {
        error = document_duration(call->decision, "body", "ttl", &call->ttl_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    return error;
}

static enum error check_members(const struct promotion_call *call, struct reason *why)
{
    static const char *const override[] = {"gates", "freeze", "reason", "ttl", "plan_hash", NULL};
    static const char *const approval[] = {"decision", "comment", "plan_hash", "linked", NULL};
    static const char *const cancel[] = {"reason", "linked", NULL};
    const char *const *allowed = call->kind == CALL_DECIDE     ? approval
                                 : call->kind == CALL_OVERRIDE ? override
                                                               : cancel;
    const json_t *linked = json_object_get(call->decision, "linked");
    enum error error = document_check_members(call->decision, "body", allowed, NULL, why);

    return error == OK && linked != NULL && !json_is_array(linked)
               ? fail(why, ERROR_INVALID, "linked must be a list of promotions")
               : error;
}

static enum error check_text(const struct promotion_call *call, const char *key, struct reason *why)
{
    struct bytes text = BYTES_NONE;
    enum error error = document_text(call->decision, "body", key, &text, why);

    return error == OK && text.size > PROMOTION_TEXT_MAX
               ? fail(why, ERROR_INVALID, "body: %s must be at most %d bytes", key,
                      PROMOTION_TEXT_MAX)
               : error;
}

static enum error check_decision(struct promotion_call *call, struct reason *why)
{
    const char *decision = json_member_string(call->decision, "decision");
    struct digest plan_hash;
    enum error error = check_members(call, why);

    if (error == OK) {
        error = check_text(call, "comment", why);
    }
    if (error == OK) {
        error = check_text(call, "reason", why);
    }
    if (error == OK) {
        error = decision_plan(call, &plan_hash, why);
    }
    if (error != OK) {
        return error;
    }
    if (call->kind != CALL_DECIDE) {
        return call->kind == CALL_OVERRIDE ? read_override(call, why) : OK;
    }
    call->is_approval = decision != NULL && strcmp(decision, "approve") == 0;
    if (!call->is_approval && (decision == NULL || strcmp(decision, "reject") != 0)) {
        return fail(why, ERROR_INVALID, "decision must be \"approve\" or \"reject\"");
    }
    return OK;
}

static void decide_body(struct exchange *exchange, struct bytes text, enum promotion_call_kind kind)
{
    struct promotion_call *call = promotion_call_make(exchange, kind);
    struct bytes body = text.size > 0 ? text : BYTES_LITERAL("{}");
    struct reason why = {""};
    enum error error = json_parse(body, API_BODY_MAX, &call->decision, &why);

    if (error == OK) {
        error = check_decision(call, &why);
    }
    if (error != OK) {
        promotion_call_fail(call, error, &why);
        return;
    }
    promotion_call_read(call, decide);
}

static void approval_body_cb(struct exchange *exchange, struct bytes text)
{
    decide_body(exchange, text, CALL_DECIDE);
}

static void override_body_cb(struct exchange *exchange, struct bytes text)
{
    decide_body(exchange, text, CALL_OVERRIDE);
}

static void cancel_body_cb(struct exchange *exchange, struct bytes text)
{
    decide_body(exchange, text, CALL_CANCEL);
}

void promotion_post_approval(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, approval_body_cb);
}

void promotion_post_override(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, override_body_cb);
}

void promotion_post_cancel(struct exchange *exchange)
{
    exchange_read_body(exchange, API_BODY_MAX, cancel_body_cb);
}
