#include "promotion/gates/webhook.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/password.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/api/operation.h"
#include "node/api/promotion/promotion.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/webhook_sign.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/webhook_answer.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* POST /promotions/{id}/gates/{gate}?token=: the late answer to a webhook's request. The caller
 * needs only the token from that request; without the right one, the answer is 404. */

#define BODY_MAX 8192u

/* Compares in constant time. */
static bool token_is_good(struct exchange *exchange, const char *wanted)
{
    struct bytes token;
    uint8_t given[WEBHOOK_TOKEN_SIZE] = {0};

    if (!exchange_query(exchange, "token", 0, &token) || token.size != sizeof given) {
        return false;
    }
    memcpy(given, token.data, sizeof given);
    return password_hash_equal(given, (const uint8_t *)wanted) &&
           password_hash_equal(given + PASSWORD_HASH_SIZE,
                               (const uint8_t *)wanted + PASSWORD_HASH_SIZE);
}

/* Does the token belong to the gate's current request? */
static bool is_asked(struct exchange *exchange, struct catalog_txn *txn,
                     const struct promotion *promotion, const char *gate)
{
    const char *directory = exchange_worker(exchange)->self->config->webhook_secrets;
    const struct webhook_settings *settings = NULL;
    char id[WEBHOOK_ID_SIZE + 1], token[WEBHOOK_TOKEN_SIZE + 1];
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct webhook_secret secret;
    struct reason why;
    bool is_good = false;

    if (policy_load(txn, promotion->pipeline, &pipeline, &why) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
        settings = stage != NULL ? webhook_settings_of(stage, bytes_of_string(gate)) : NULL;
    }
    if (settings != NULL) {
        if (webhook_secret_read(directory, settings->secret, &secret, &why) == OK) {
            webhook_id(txn, promotion, gate, id);
            webhook_token(&secret, id, token);
            is_good = token_is_good(exchange, token);
        }
        webhook_secret_release(&secret);
    }
    pipeline_release(pipeline);
    return is_good;
}

static enum error read_answer(struct api_call *call, enum webhook_answer_state *state,
                              struct bytes *reason)
{
    static const char *const allowed[] = {"decision", "reason", NULL};
    static const char *const decisions[] = {"approve", "reject", NULL};
    static const char place[] = "the answer";
    size_t decision = 2;
    enum error error = api_check_members(call, place, allowed);

    error = error != OK
                ? error
                : document_choice(call->body, place, "decision", decisions, &decision, call->why);
    error = error != OK ? error : document_text(call->body, place, "reason", reason, call->why);
    *state = decision == 0 ? WEBHOOK_APPROVED : WEBHOOK_REJECTED;
    return error == OK && decision == 2
               ? fail(call->why, ERROR_INVALID, "decision must be approve or reject")
               : error;
}

static enum error webhook_post(struct api_call *call)
{
    char gate[PIPELINE_NAME_MAX + 1], memory[WEBHOOK_TEXT_MAX + 1];
    struct bytes reason = BYTES_NONE;
    struct promotion promotion;
    enum webhook_answer_state state;
    bool is_awaited = false;
    enum error error = read_answer(call, &state, &reason);

    if (error != OK) {
        return error;
    }
    snprintf(gate, sizeof gate, BYTES_FMT, BYTES_ARG(exchange_parameter(call->exchange, "gate")));
    if (promotion_load(call->txn, call->name, &promotion) == OK) {
        is_awaited = is_asked(call->exchange, call->txn, &promotion, gate);
        if (is_awaited) {
            command_webhook_answer(call->command, call->id, BYTES_LITERAL("caisson"), promotion.id,
                                   bytes_of_string(gate), &promotion.plan_hash, state,
                                   webhook_text_fit(call->worker->catalog, reason, memory));
        }
        promotion_release(&promotion);
    }
    return is_awaited ? OK
                      : fail(call->why, ERROR_NOT_FOUND,
                             "no gate is waiting for this response: use the callback URL from the "
                             "request unchanged");
}

const struct route routes_webhook[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/promotions/{id}/gates/{gate}", ACCESS_PUBLIC,
              .body = API_BODY_JSON, .body_max = BODY_MAX, .reads_first = true,
              .change = webhook_post, .conflict_status = 412),
    {0},
};
