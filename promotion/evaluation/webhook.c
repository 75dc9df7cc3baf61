#include "promotion/evaluation/webhook.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/letters.h"
#include "base/text/name.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "promotion/record/webhook_answer.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* webhook.answer: [promotion, gate, plan hash, state, text].
 *
 * The answer for one gate and one plan; a new plan starts over:
 *
 *   none -> APPROVED | REJECTED            the system answers at once
 *   none -> ASKED -> APPROVED | REJECTED   it calls back before the deadline
 *   none -> ASKED -> (deadline)            it is not called again for this plan
 *   none -> FAILED -> none                 it is called again after WEBHOOK_AGAIN_MS
 *
 * A decision that expires (cache_ms) leads back to none as well. */

/* Pause before a failed webhook is called again. */
constexpr unsigned WEBHOOK_AGAIN_MS = 60000;

/* --- webhooks to call ------------------------------------------------------------------------- */

static bool is_wanted(struct catalog_txn *txn, const struct gate *gate,
                      const struct promotion *promotion, uint64_t now_ms)
{
    struct webhook_answer answer;

    if (gate->kind != &gate_kind_webhook) {
        return false;
    }
    if (webhook_find(txn, promotion->id, gate->id, &answer) != OK ||
        !digest_equal(&answer.plan_hash, &promotion->plan_hash)) {
        return true;
    }
    /* A system that got the request but missed the deadline is not called again. */
    return answer.state != WEBHOOK_ASKED && answer.until_ms != 0 && answer.until_ms <= now_ms;
}

bool webhook_wanted(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion, uint64_t now_ms, webhook_visit visit,
                    void *data)
{
    bool is_any = false;
    size_t i, k;

    for (i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        if (!gate_applies(txn, stage, gate, promotion) || !scope_has_any(txn, gate, promotion)) {
            continue;
        }
        for (k = 0; k <= gate->n_parts; k++) {
            const struct gate *one = k == 0 ? gate : &gate->parts[k - 1];

            if (is_wanted(txn, one, promotion, now_ms)) {
                is_any = true;
                if (visit == NULL || !visit(data, one, one->settings)) {
                    return true;
                }
            }
        }
    }
    return is_any;
}

const struct webhook_settings *webhook_settings_of(const struct stage *stage, struct bytes gate)
{
    size_t i, k;

    for (i = 0; i < stage->n_gates; i++) {
        for (k = 0; k <= stage->gates[i].n_parts; k++) {
            const struct gate *one = k == 0 ? &stage->gates[i] : &stage->gates[i].parts[k - 1];

            if (one->kind == &gate_kind_webhook && bytes_equal_string(gate, one->id)) {
                return one->settings;
            }
        }
    }
    return NULL;
}

static bool gates_have_secret(const struct gate *gates, size_t n, struct bytes secret)
{
    for (size_t i = 0; i < n; i++) {
        const struct webhook_settings *settings =
            gates[i].kind == &gate_kind_webhook ? gates[i].settings : NULL;

        if ((settings != NULL && bytes_equal_string(secret, settings->secret)) ||
            gates_have_secret(gates[i].parts, gates[i].n_parts, secret)) {
            return true;
        }
    }
    return false;
}

enum error webhook_secret_is_of_gate(struct catalog_txn *txn, struct bytes secret, bool *out,
                                     struct reason *why)
{
    struct policy_record policy;

    *out = false;
    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;
        enum error error = policy_load(txn, policy.name, &pipeline, why);

        if (error != OK) {
            reason_prefix(why,
                          "cannot tell which secrets the gates of pipeline " BYTES_FMT " use: ",
                          BYTES_ARG(policy.name));
            return error;
        }
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            *out |=
                gates_have_secret(pipeline->stages[i].gates, pipeline->stages[i].n_gates, secret);
        }
        pipeline_release(pipeline);
    }
    return OK;
}

void webhook_id(struct catalog_txn *txn, const struct promotion *promotion, const char *gate,
                char out[WEBHOOK_ID_SIZE + 1])
{
    struct webhook_answer answer = {.round_ms = 0};
    struct digest digest;
    char hex[DIGEST_HEX_MAX];
    struct buffer packed;

    if (webhook_find(txn, promotion->id, gate, &answer) != OK ||
        !digest_equal(&answer.plan_hash, &promotion->plan_hash)) {
        answer.round_ms = 0;
    }
    buffer_init(&packed, 1024);
    pack_string(&packed, promotion->id);
    pack_text(&packed, gate);
    pack_digest(&packed, &promotion->plan_hash);
    pack_uint(&packed, answer.round_ms);
    CHECK(buffer_status(&packed) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&packed), &digest);
    buffer_release(&packed);
    digest_format_hex(&digest, hex);
    snprintf(out, WEBHOOK_ID_SIZE + 1, "msg_%.32s", hex);
}

/* --- answers ---------------------------------------------------------------------------------- */

static size_t text_max(struct catalog_txn *txn)
{
    return replays_below(txn, LEVEL_7) ? WEBHOOK_TEXT_BEFORE : WEBHOOK_TEXT_MAX;
}

struct bytes webhook_text_fit(struct catalog *catalog, struct bytes text,
                              char memory[WEBHOOK_TEXT_MAX + 1])
{
    struct catalog_txn txn;
    size_t max;

    catalog_read(catalog, &txn);
    max = text_max(&txn);
    catalog_read_end(&txn);
    if (text.size <= max) {
        return text;
    }
    memcpy(memory, text.data, max);
    memory[max] = '\0';
    letters_mark_cut(memory, max + 1);
    return bytes_of_string(memory);
}

void command_webhook_answer(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes promotion, struct bytes gate,
                            const struct digest *plan_hash, enum webhook_answer_state state,
                            struct bytes text)
{
    command_begin(out, COMMAND_WEBHOOK_ANSWER, id, actor);
    pack_array(out, 5);
    pack_string(out, promotion);
    pack_string(out, gate);
    pack_digest(out, plan_hash);
    pack_uint(out, state);
    pack_string(out, text);
}

static bool is_decision(enum webhook_answer_state state)
{
    return state == WEBHOOK_APPROVED || state == WEBHOOK_REJECTED;
}

static uint64_t end_of(const struct webhook_settings *settings, enum webhook_answer_state state,
                       uint64_t now_ms)
{
    switch (state) {
    case WEBHOOK_APPROVED:
    case WEBHOOK_REJECTED:
        return settings->cache_ms > 0 ? now_ms + settings->cache_ms : 0;
    case WEBHOOK_ASKED:
        return now_ms + settings->deadline_ms;
    case WEBHOOK_FAILED:
        return now_ms + WEBHOOK_AGAIN_MS;
    }
    IMPOSSIBLE("no such state");
}

struct answering {
    const struct command_context *context;
    struct promotion *promotion;
    struct bytes gate;
    struct webhook_answer answer;
    struct outcome *outcome;
};

static void audit_answer(const struct answering *answering)
{
    static const char *const kinds[] = {[WEBHOOK_APPROVED] = "webhook.approved",
                                        [WEBHOOK_REJECTED] = "webhook.rejected",
                                        [WEBHOOK_ASKED] = "webhook.asked",
                                        [WEBHOOK_FAILED] = "webhook.failed"};
    const struct webhook_answer *answer = &answering->answer;
    json_t *text = json_stringn((const char *)answer->text.data, answer->text.size);
    char plan[DIGEST_TEXT_MAX];

    digest_format(&answer->plan_hash, plan);
    audit_append(answering->context, kinds[answer->state], answering->promotion->pipeline,
                 answering->promotion->id,
                 json_pack("{s:s%, s:s, s:o}", "gate", answering->gate.data, answering->gate.size,
                           "plan_hash", plan, "text", text != NULL ? text : json_null()));
}

/* The first decision about a plan counts until it expires; a late or second answer is refused. */
static void keep_answer(struct answering *answering, const struct webhook_settings *settings)
{
    const struct command_context *context = answering->context;
    struct webhook_answer *answer = &answering->answer, before;
    char gate[PIPELINE_NAME_MAX + 1];
    bool is_known, was_failed;

    snprintf(gate, sizeof gate, "%.*s", BYTES_ARG(answering->gate));
    is_known = webhook_find(context->txn, answering->promotion->id, gate, &before) == OK &&
               digest_equal(&before.plan_hash, &answer->plan_hash);
    if (is_known && before.until_ms != 0 && before.until_ms <= context->now_ms) {
        if (before.state == WEBHOOK_ASKED) {
            (void)outcome_fail(
                answering->outcome, ERROR_CONFLICT,
                "the deadline for this response has passed: request a new promotion");
            return;
        }
    } else if (is_known && is_decision(before.state)) {
        (void)outcome_fail(answering->outcome, ERROR_CONFLICT,
                           "this gate has already received a response");
        return;
    }
    was_failed = is_known && before.state == WEBHOOK_FAILED;
    answer->until_ms = end_of(settings, answer->state, context->now_ms);
    answer->round_ms = is_decision(answer->state) ? context->stamp_ms
                       : is_known                 ? before.round_ms
                                                  : 0;
    if (answer->state != WEBHOOK_FAILED || !was_failed) {
        audit_answer(answering);
    }
    webhook_save(context->txn, answering->promotion->id, answering->gate, answer);
    /* This wakes up the watch of open promotions. */
    answering->promotion->updated_ms = context->stamp_ms;
    promotion_save(context->txn, answering->promotion);
    apply_answer(answering->outcome, answering->promotion->id, OK, "", "", false);
}

static void answer_open(struct answering *answering)
{
    const struct promotion *promotion = answering->promotion;
    const struct webhook_settings *settings = NULL;
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct reason why = {""};

    if (policy_load(answering->context->txn, promotion->pipeline, &pipeline, &why) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
        settings = stage != NULL ? webhook_settings_of(stage, answering->gate) : NULL;
    }
    if (settings == NULL) {
        (void)outcome_fail(answering->outcome, ERROR_NOT_FOUND,
                           "the promotion has no webhook gate with this id");
    } else if (!digest_equal(&answering->answer.plan_hash, &promotion->plan_hash)) {
        (void)outcome_fail(
            answering->outcome, ERROR_CONFLICT,
            "the plan has changed since the webhook was called: it will be called again");
    } else {
        keep_answer(answering, settings);
    }
    pipeline_release(pipeline);
}

void apply_webhook_answer(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct promotion promotion;
    struct answering answering = {.context = context, .promotion = &promotion, .outcome = outcome};
    struct bytes id;
    uint64_t state;

    unpack_array_of(body, 5);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    answering.gate = unpack_string(body, PIPELINE_NAME_MAX);
    unpack_digest(body, &answering.answer.plan_hash);
    state = unpack_uint(body);
    answering.answer.text = unpack_string(body, text_max(context->txn));
    if (unpack_end(body) != OK || state < WEBHOOK_APPROVED || state > WEBHOOK_FAILED ||
        answering.answer.plan_hash.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "webhook.answer: malformed command");
        return;
    }
    answering.answer.state = (enum webhook_answer_state)state;
    if (apply_load_open(context, id, &promotion, outcome)) {
        answer_open(&answering);
        promotion_destroy(&promotion);
    }
}
