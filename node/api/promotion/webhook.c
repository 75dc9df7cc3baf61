#include "promotion/evaluation/webhook.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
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
#include "promotion/gates/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/webhook_answer.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* POST /promotions/{id}/gates/{gate}?token=: the late answer to a webhook's request. The caller
 * needs only the token from that request; without the right one, the answer is 404. */

constexpr unsigned BODY_MAX = 8192;

/* The change step runs twice: it finds the name of the gate's secret, and then uses its file. */
struct answer_state {
    struct api_call *call;
    char *name; /* NULL: it is not known yet. */
    struct file_read read;
    struct file_copy secret;
};

static void state_release(void *data)
{
    struct answer_state *state = data;

    free(state->name);
    file_copy_release(&state->secret);
}

static void secret_cb(struct file_read *read, struct file_copy *copy)
{
    struct answer_state *state = container_of(read, struct answer_state, read);

    file_copy_move(copy, &state->secret);
    api_resume(state->call);
}

static void read_secret(struct api_call *call)
{
    struct answer_state *state = call->state;
    const struct operator_file file = {FILE_SECRET, call->worker->self->config->webhook_secrets,
                                       state->name, WEBHOOK_SECRET_MAX};

    state->call = call;
    file_read_start(&call->worker->loop, &state->read, &file, secret_cb);
}

/* Compares in constant time. */
static bool token_is_good(struct exchange *exchange, const char *wanted)
{
    struct bytes token;
    uint8_t given[WEBHOOK_TOKEN_SIZE] = {};

    if (!exchange_query(exchange, "token", 0, &token) || token.size != sizeof given) {
        return false;
    }
    memcpy(given, token.data, sizeof given);
    return password_hash_equal(given, (const uint8_t *)wanted) &&
           password_hash_equal(given + PASSWORD_HASH_SIZE,
                               (const uint8_t *)wanted + PASSWORD_HASH_SIZE);
}

/* Does the token belong to the gate's current request? Sets call->wait if the secret has to be read
 * first. */
static bool is_asked(struct api_call *call, const struct promotion *promotion, const char *gate)
{
    struct answer_state *state = call->state;
    const struct webhook_settings *settings = NULL;
    char id[WEBHOOK_ID_SIZE + 1], token[WEBHOOK_TOKEN_SIZE + 1];
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct webhook_secret secret;
    struct reason why;
    bool is_good = false;

    if (policy_load(call->txn, promotion->pipeline, &pipeline, &why) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
        settings = stage != NULL ? webhook_settings_of(stage, bytes_of_string(gate)) : NULL;
    }
    if (settings != NULL && state->name == NULL &&
        call->worker->self->config->webhook_secrets[0] != '\0') {
        state->name = memory_string(settings->secret);
        call->wait = read_secret;
    } else if (settings != NULL && state->name != NULL &&
               strcmp(state->name, settings->secret) == 0) {
        if (webhook_secret_parse(&state->secret, state->name, &secret, &why) == OK) {
            webhook_id(call->txn, promotion, gate, id);
            webhook_token(&secret, id, token);
            is_good = token_is_good(call->exchange, token);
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
    if (((const struct answer_state *)call->state)->secret.error == ERROR_TIMEOUT) {
        return fail(call->why, ERROR_UNAVAILABLE,
                    "this node cannot read the gate's secret in time: try again");
    }
    snprintf(gate, sizeof gate, BYTES_FMT, BYTES_ARG(exchange_parameter(call->exchange, "gate")));
    if (promotion_load(call->txn, call->name, &promotion) == OK) {
        is_awaited = is_asked(call, &promotion, gate);
        if (is_awaited) {
            command_webhook_answer(call->command, call->id, BYTES_LITERAL("caisson"), promotion.id,
                                   bytes_of_string(gate), &promotion.plan_hash, state,
                                   webhook_text_fit(call->worker->catalog, reason, memory));
        }
        promotion_destroy(&promotion);
    }
    return is_awaited || call->wait != NULL
               ? OK
               : fail(call->why, ERROR_NOT_FOUND,
                      "no gate is waiting for this response: use the callback URL from the "
                      "request unchanged");
}

const struct route routes_webhook[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/promotions/{id}/gates/{gate}", ACCESS_PUBLIC,
              .body = API_BODY_JSON, .body_max = BODY_MAX, .reads_first = true,
              .state_size = sizeof(struct answer_state), .state_release = state_release,
              .change = webhook_post, .conflict_status = 412),
    {},
};
