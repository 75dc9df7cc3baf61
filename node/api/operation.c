#include "node/api/operation.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/lint.h"
#include "node/api/owned.h"
#include "node/api/pattern_matches.h"
#include "node/api/removals.h"
#include "node/api/setting.h"
#include "node/api/setting_patterns.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/caller.h"
#include "node/http/dry_run.h"
#include "node/http/error.h"
#include "node/http/exchange.h"
#include "node/http/handler/applied_wait.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/job_origin.h"
#include "node/http/handler/long_poll.h"
#include "node/http/handler/propose.h"
#include "node/http/response.h"
#include "node/http/turns.h"
#include "node/http/view.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* Each round lets one change through, so this many at the same moment all count. */
constexpr unsigned TRIES_MAX = 32;

/* The exchange's data. The exchange is held while a proposal, background work or the wait for all
 * members is under way. Do not touch the run after start(): if the route's name has come to mean
 * another repository, the request starts over with a new one (node/http/view.h). */
struct run {
    const struct api_operation *operation;
    struct api_call call;
    struct control_propose propose;
    struct command_id id;
    struct command_result result;
    struct buffer result_body;
    struct reason why;
    enum error view_error;     /* The result of a long view. */
    struct buffer answer_text; /* The answer of a long view, if has_answer_text. */
    bool has_answer_text;
    json_t *patterns; /* The patterns in the request's body, once they are checked. */
    unsigned n_conflicts;
    unsigned n_batches;     /* The commands after which there was more to change. */
    unsigned rest_ms;       /* The pause that is due before the next batch. */
    uint64_t settings_seen; /* From the request, until a command was applied; 0: none. */
};

static void run_free(void *data)
{
    struct run *run = data;

    if (run->call.state != NULL) {
        if (run->operation->state_release != NULL) {
            run->operation->state_release(run->call.state);
        }
        memory_wipe(run->call.state, run->operation->state_size);
        free(run->call.state);
    }
    json_decref(run->patterns);
    json_decref(run->call.answer);
    json_decref(run->call.detail);
    json_decref(run->call.body);
    buffer_release(&run->call.content);
    buffer_release(&run->answer_text);
    buffer_release(&run->result_body);
    free(run);
}

static struct run *run_create(struct exchange *exchange, const struct api_operation *operation)
{
    struct run *run = memory_zero(sizeof *run);

    PRE(operation->change != NULL || operation->view != NULL || operation->then != NULL);
    /* A long view can be refused with 429 or start over, so its request must be safe to repeat. */
    PRE(!operation->is_long ||
        (operation->view != NULL && (exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0));
    run->operation = operation;
    run->call = (struct api_call){.exchange = exchange,
                                  .worker = exchange_worker(exchange),
                                  .actor = exchange_actor(exchange),
                                  .name = exchange_first_parameter(exchange),
                                  .command = &run->propose.bytes,
                                  .id = &run->id,
                                  .status = operation->status,
                                  .why = &run->why};
    if (operation->state_size > 0) {
        run->call.state = memory_zero(operation->state_size);
    }
    buffer_init(&run->result_body, SIZE_MAX / 8); /* The log limits it. */
    exchange_set_data(exchange, run, run_free);
    return run;
}

/* --- owners ----------------------------------------------------------------------------------- */

static bool has_owner(const struct api_operation *operation)
{
    return operation->owned != NULL ||
           (operation->setting != NULL && operation->setting->owned != OWNED_NONE);
}

static enum error check_owner(struct api_call *call)
{
    const struct api_operation *operation = container_of(call, struct run, call)->operation;
    enum error error = OK;

    if ((exchange_method(call->exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0) {
        return owned_check_read(call, operation->owned, call->name);
    }
    if (operation->owned != NULL) {
        error = owned_check_change(call, operation->owned, call->name);
    }
    return error == OK && operation->setting != NULL ? owned_check_put(call, operation->setting)
                                                     : error;
}

/* --- repository patterns ---------------------------------------------------------------------- */

/* Does the request replace a stored setting that could lose a restriction? */
static bool may_remove(const struct setting_handler *handler)
{
    return handler != NULL && removals_concern(handler->kind);
}

/* The setting that the request replaces, which the caller owns; NULL: there is none. */
static json_t *find_stored(const struct api_call *call, const struct setting_handler *handler)
{
    json_t *all, *stored;

    if (handler->find != NULL) {
        return handler->find(call->txn, call->name);
    }
    all = handler->list(call->txn);
    stored = json_deep_copy(setting_find(handler->kind, all, call->name, call->body));
    json_decref(all);
    return stored;
}

static enum error check_removals(struct api_call *call, const struct setting_handler *handler)
{
    json_t *stored = find_stored(call, handler);
    enum error error =
        removals_settle(handler->kind, stored, call->body, api_query(call, "unset"), call->why);

    json_decref(stored);
    return error;
}

static enum error check_patterns(struct api_call *call)
{
    struct run *run = container_of(call, struct run, call);
    const struct setting_handler *handler = run->operation->setting;
    const char *kind = handler != NULL ? handler->kind->list : run->operation->patterns;
    const struct pattern_scope scope = {.txn = call->txn};
    enum error error = handler != NULL && may_remove(handler) ? check_removals(call, handler) : OK;
    json_t *stored;

    if (error != OK) {
        return error;
    }
    lint_for_dry_run(call->exchange, &scope, kind, call->name, call->body);
    json_decref(run->patterns);
    run->patterns = json_object();
    error = setting_patterns_check(&scope, kind, call->body, NULL, run->patterns, call->why);
    if (error == OK || handler == NULL) {
        return error;
    }
    /* This may list all settings, so it is only done when it can change the result. */
    stored = find_stored(call, handler);
    error = setting_patterns_check(&scope, kind, call->body, stored, run->patterns, call->why);
    json_decref(stored);
    return error;
}

static void tell_of_patterns(const struct run *run)
{
    struct catalog_txn txn;
    json_t *notes;

    if (json_object_size(run->patterns) == 0) {
        return;
    }
    catalog_read(run->call.worker->catalog, &txn);
    notes = pattern_notes(run->call.exchange, &txn, run->patterns);
    catalog_read_end(&txn);
    pattern_notes_set_headers(run->call.exchange, notes);
    json_decref(notes);
}

/* --- answering -------------------------------------------------------------------------------- */

json_t *api_waiting_json(const struct policy_result *result, struct bytes pipeline)
{
    char revision[DIGEST_TEXT_MAX];

    digest_format(&result->revision, revision);
    return json_pack(
        "{s:s, s:s%, s:s, s:I, s:I, s:o}", "state", "waiting", "pipeline", pipeline.data,
        pipeline.size, "revision", revision, "agreed", (json_int_t)result->given, "wanted",
        (json_int_t)result->wanted, "message",
        json_sprintf("not in effect yet: the change needs approval in pipeline " BYTES_FMT
                     " (%llu of %llu approved); ask the approvers to run: caisson pipeline "
                     "approve " BYTES_FMT " --revision %s",
                     BYTES_ARG(pipeline), (unsigned long long)result->given,
                     (unsigned long long)result->wanted, BYTES_ARG(pipeline), revision));
}

/* Answer the error, with the run's sentence. */
static void run_fail(const struct run *run, enum error error)
{
    const struct api_operation *operation = run->operation;
    struct oci_error answer = oci_error_of(error, false);
    json_t *detail;

    if (error == ERROR_CONFLICT) {
        answer.status = operation->conflict_status != 0 ? operation->conflict_status : 409;
    } else if (error == operation->as_conflict) {
        answer = (struct oci_error){409, "CONFLICT", REASON_CONFLICT};
    } else if (run->call.detail == NULL) {
        exchange_fail(run->call.exchange, error, &run->why);
        return;
    }
    answer.reason = reason_code_or(&run->why, answer.reason);
    detail = oci_error_detail(answer.code);
    if (run->call.detail != NULL) {
        json_object_update(detail, run->call.detail);
    }
    exchange_fail_with(run->call.exchange, &answer, detail,
                       run->why.text[0] != '\0' ? run->why.text : error_text(error));
}

static enum error call_step(struct run *run, api_step step)
{
    struct walk_budget outer;
    struct catalog_txn txn;
    enum error error;

    run->why.text[0] = '\0';
    catalog_read(run->call.worker->catalog, &txn);
    if (run->call.result == NULL) {
        run->result.index = catalog_txn_index(&txn);
    }
    run->call.txn = &txn;
    outer = walk_budget_begin(&txn, run->operation->walks_all ? INT64_MAX : WALK_BUDGET_STEPS);
    error = step(&run->call);
    /* A view shows what it could not read as unknown. A change must not reach the log. */
    if (!walk_budget_end(&txn, outer) && step == run->operation->change) {
        error = walk_budget_fail(&run->why);
    }
    run->call.txn = NULL;
    catalog_read_end(&txn);
    return error;
}

static void fail_step(const struct run *run, enum error error)
{
    if (error == ERROR_NOT_FOUND && run->operation->change == NULL) {
        /* Whoever creates it next can say when it was not there. */
        exchange_set_index(run->call.exchange, run->result.index);
    }
    run_fail(run, error);
}

/* False: the step failed, and its error was answered. */
static bool take_step(struct run *run, api_step step)
{
    enum error error = call_step(run, step);

    if (error != OK) {
        fail_step(run, error);
    }
    return error == OK;
}

/* Does what the view has asked for. */
static void finish_view(struct run *run)
{
    struct api_call *call = &run->call;
    struct exchange *exchange = call->exchange;
    unsigned status = call->status != 0 ? call->status : 200;

    if (call->wait != NULL) {
        json_decref(call->answer);
        call->answer = NULL;
        exchange_hold(exchange);
        call->wait(call);
        return;
    }
    if (run->result.index > 0) {
        exchange_set_index(exchange, run->result.index);
    }
    tell_of_patterns(run);
    if (run->operation->then != NULL) {
        run->operation->then(call);
    } else if (call->content_type != NULL && buffer_status(&call->content) != OK) {
        exchange_answer_json_text(exchange, status, &call->content); /* It reports the overflow. */
    } else if (call->content_type != NULL) {
        exchange_answer(exchange, status, call->content_type, buffer_view(&call->content));
    } else if (run->has_answer_text) {
        exchange_answer_json_text(exchange, status, &run->answer_text);
    } else if (call->answer != NULL) {
        exchange_answer_json(exchange, status, json_incref(call->answer));
    } else {
        exchange_answer(exchange, call->status != 0 ? call->status : 204, NULL, BYTES_NONE);
    }
}

static void long_view_run(struct exchange *exchange)
{
    struct run *run = exchange_data(exchange);
    struct api_call *call = &run->call;

    while (FAILPOINT_FAILS("api.long_view")) { /* Tests keep a view running this way. */
        uv_sleep(20);
    }
    run->view_error = call_step(run, run->operation->view);
    /* Writing and freeing a large answer takes about as long as building it. */
    if (run->view_error != OK || call->wait != NULL) {
        json_decref(call->answer);
        call->answer = NULL;
    } else if (call->answer != NULL && run->operation->then == NULL) {
        response_write_json(call->exchange, call->answer, &run->answer_text);
        call->answer = NULL;
        run->has_answer_text = true;
    }
}

static void long_view_done(struct exchange *exchange)
{
    struct run *run = exchange_data(exchange);

    if (run->view_error != OK) {
        fail_step(run, run->view_error);
    } else {
        finish_view(run);
    }
}

static void long_view_start(struct exchange *exchange)
{
    exchange_view_in_background(exchange, long_view_run, long_view_done);
}

static void answer(struct exchange *exchange)
{
    struct run *run = exchange_data(exchange);

    run->call.wait = NULL;
    if (run->operation->change == NULL && has_owner(run->operation) &&
        !take_step(run, check_owner)) {
        return;
    }
    if (run->operation->is_long) {
        exchange_open_view(exchange, long_view_start); /* None is open after a command. */
    } else if (run->operation->view == NULL || take_step(run, run->operation->view)) {
        finish_view(run);
    }
}

static void all_applied_cb(void *exchange)
{
    answer(exchange);
    exchange_release(exchange);
}

/* result: of the command that was tried; NULL: there was none. */
static void answer_dry_run(struct run *run, const struct command_result *result)
{
    const struct api_operation *operation = run->operation;
    struct policy_result vote;
    json_t *waits = NULL;
    bool more = false;

    if (result != NULL && policy_result_waits(result->body, &vote)) {
        waits = api_waiting_json(&vote, bytes_of_string(vote.pipeline));
    } else if (result != NULL) {
        waits = operation->tried != NULL ? operation->tried(&run->call, result) : NULL;
        more = run->call.has_more || run->call.starts_again ||
               (operation->has_more != NULL && operation->has_more(result));
    }
    tell_of_patterns(run);
    exchange_set_index(run->call.exchange, run->result.index);
    dry_run_answer(run->call.exchange, result != NULL ? run->propose.difference : NULL, more,
                   waits);
}

/* There is nothing more to change. */
static void finish(struct run *run)
{
    struct exchange *exchange = run->call.exchange;

    if (exchange_is_dry_run(exchange)) {
        answer_dry_run(run, NULL);
    } else if (run->operation->waits_for_all && run->call.result != NULL) {
        exchange_hold(exchange);
        applied_wait_start(run->call.worker, run->result.index, all_applied_cb, exchange);
    } else if (run->operation->then == NULL && run->call.result != NULL) {
        exchange_take_turn(exchange, answer); /* Many commands can end in one turn of the loop. */
    } else {
        answer(exchange);
    }
}

/* --- changing --------------------------------------------------------------------------------- */

static void start(struct run *run);
static void change(struct exchange *exchange);

/* False: settings have changed since the client read them, which was answered. */
static bool settings_are_as_seen(struct run *run)
{
    struct catalog_txn txn;
    enum error error;

    if (run->settings_seen == 0) {
        return true;
    }
    catalog_read(run->call.worker->catalog, &txn);
    error = settings_check_seen(&txn, run->settings_seen, &run->why);
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail_as(run->call.exchange, 409, "SETTINGS_CHANGED", NULL, "%s", run->why.text);
    }
    return error == OK;
}

static void keep_result(struct run *run, const struct command_result *result)
{
    buffer_clear(&run->result_body);
    buffer_append(&run->result_body, result->body);
    run->result = *result;
    run->result.body = buffer_view(&run->result_body);
    run->call.result = &run->result;
    run->settings_seen = 0; /* The command itself may have changed them. */
}

static unsigned rest_and_change(struct exchange *exchange, bool is_over)
{
    struct run *run = exchange_data(exchange);
    unsigned rest_ms = is_over ? 0 : run->rest_ms;

    run->rest_ms = 0;
    if (rest_ms == 0) {
        change(exchange);
    }
    return rest_ms;
}

static void next_batch(struct run *run)
{
    unsigned pause_ms = batch_pause_ms(&run->propose);

    /* Many changes have two commands, and need no pause. The shortest pause is left out too: such
     * batches delay reads too little to matter, and a client is waiting for them. */
    if (++run->n_batches == 1 || pause_ms == BATCH_PAUSE_MIN_MS) {
        change(run->call.exchange);
        return;
    }
    run->rest_ms = pause_ms;
    long_poll(run->call.exchange, rest_and_change);
}

/* A command has ended. This node has applied it, so the next one seldom needs to catch up. */
static void go_on(struct run *run, bool has_more)
{
    if (run->call.starts_again) {
        start(run);
    } else if (has_more || run->call.has_more) {
        next_batch(run);
    } else {
        finish(run);
    }
}

static void take_refusal(struct run *run, const struct command_result *result)
{
    enum error error = result->error;

    run->why = result->why;
    if (run->operation->refused != NULL) {
        error = run->operation->refused(&run->call, result);
    }
    if (error == OK) {
        go_on(run, false);
    } else {
        run_fail(run, error);
    }
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct run *run = container_of(request, struct run, propose);
    const struct api_operation *operation = run->operation;
    struct exchange *exchange = run->call.exchange;
    struct policy_result vote;

    if (error != OK) {
        struct command_result failed = {.error = error};

        if (request->why != NULL) {
            failed.why = *request->why;
        }
        take_refusal(run, &failed);
    } else if (result->error == ERROR_CONFLICT && !settings_are_as_seen(run)) {
        /* Answered. */
    } else if (result->error == ERROR_CONFLICT && operation->retries &&
               ++run->n_conflicts < TRIES_MAX) {
        start(run);
    } else if (result->error != OK) {
        take_refusal(run, result);
    } else if (request->is_dry_run) {
        answer_dry_run(run, result);
    } else if (!operation->views_votes && policy_result_waits(result->body, &vote)) {
        tell_of_patterns(run);
        exchange_set_index(exchange, result->index);
        exchange_answer_json(exchange, 202,
                             api_waiting_json(&vote, bytes_of_string(vote.pipeline)));
    } else {
        keep_result(run, result);
        go_on(run, operation->has_more != NULL && operation->has_more(result));
    }
    exchange_release(exchange);
}

static void work_run(struct exchange *exchange)
{
    struct run *run = exchange_data(exchange);

    run->call.work(run->call.state);
}

static void work_done(struct exchange *exchange)
{
    exchange_take_turn(exchange, change);
}

/* Must this node apply the next command before the run goes on? */
static bool needs_to_see(const struct run *run)
{
    const struct api_operation *operation = run->operation;

    return operation->view != NULL || operation->then != NULL || operation->has_more != NULL ||
           operation->waits_for_all || run->call.has_more || run->call.starts_again;
}

static void change(struct exchange *exchange)
{
    struct run *run = exchange_data(exchange);
    struct buffer *command = run->call.command;

    if (!settings_are_as_seen(run)) {
        return;
    }
    exchange_forget_owners(exchange);
    if (has_owner(run->operation) && run->call.result == NULL && !take_step(run, check_owner)) {
        return;
    }
    if ((run->operation->setting != NULL || run->operation->patterns != NULL) &&
        run->call.result == NULL && !take_step(run, check_patterns)) {
        return;
    }
    json_decref(run->call.answer);
    run->call.answer = NULL;
    run->call.has_more = run->call.starts_again = false;
    run->call.work = NULL;
    run->call.wait = NULL;
    command_id_make(&run->id);
    *command = api_command();
    exchange_expect_settings(exchange, 0); /* The step may expect the state that it reads. */
    if (!take_step(run, run->operation->change)) {
        buffer_release(command);
    } else if (run->call.work != NULL) {
        CHECK(command->size == 0);
        buffer_release(command);
        exchange_in_background(exchange, work_run, work_done);
    } else if (run->call.wait != NULL) {
        CHECK(command->size == 0);
        buffer_release(command);
        exchange_hold(exchange);
        run->call.wait(&run->call);
    } else if (command->size == 0 && buffer_status(command) == OK) {
        buffer_release(command);
        finish(run);
    } else {
        dry_run_preview(exchange, buffer_view(command));
        job_origin_add(exchange, command);
        if (run->settings_seen != 0) {
            exchange_expect_settings(exchange, run->settings_seen);
        }
        exchange_hold(exchange);
        exchange_propose_with(exchange, &run->propose,
                              needs_to_see(run) ? 0 : PROPOSE_MAY_BE_UNSEEN, proposed_cb);
    }
}

/* --- starting --------------------------------------------------------------------------------- */

static void start(struct run *run)
{
    const struct api_operation *operation = run->operation;
    struct exchange *exchange = run->call.exchange;

    if (operation->change == NULL) {
        exchange_read_fresh(exchange, operation->is_local ? FRESH_LOCAL : FRESH_LATEST, answer);
    } else if (operation->reads_first || operation->retries || run->settings_seen != 0 ||
               exchange_is_dry_run(exchange) || may_remove(operation->setting) ||
               has_owner(operation)) {
        exchange_read_fresh(exchange, FRESH_LATEST, change);
    } else {
        change(exchange);
    }
}

static size_t body_max(const struct api_operation *operation)
{
    return operation->body_max > 0 ? operation->body_max : API_BODY_MAX;
}

static void body_cb(struct exchange *exchange, struct bytes text)
{
    struct run *run = exchange_data(exchange);
    enum api_body form = run->operation->body;
    enum error error = OK;

    run->call.text = text; /* The exchange keeps it. */
    if (form == API_BODY_JSON || (form == API_BODY_OPTIONAL && text.size > 0)) {
        error = json_parse(text, body_max(run->operation), &run->call.body, &run->why);
    }
    if (error == OK) {
        start(run);
    } else {
        run_fail(run, error);
    }
}

static enum error read_settings_seen(struct run *run)
{
    struct bytes text = exchange_header(run->call.exchange, "X-Settings-Seen");

    if (text.data != NULL &&
        (bytes_to_uint(text, &run->settings_seen) != OK || run->settings_seen == 0)) {
        return fail(&run->why, ERROR_INVALID, "X-Settings-Seen must be the X-Raft-Index of a read");
    }
    return OK;
}

void api_run(struct exchange *exchange)
{
    struct run *run = run_create(exchange, exchange_route(exchange)->operation);
    bool is_change = run->operation->change != NULL &&
                     (exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) == 0;

    if (!is_change && exchange_is_dry_run(exchange)) {
        dry_run_refuse(exchange);
        return;
    }
    if (is_change && read_settings_seen(run) != OK) {
        run_fail(run, ERROR_INVALID);
        return;
    }
    if (run->operation->check != NULL && !take_step(run, run->operation->check)) {
        return;
    }
    if (run->operation->body != API_BODY_NONE) {
        exchange_read_body(exchange, body_max(run->operation), body_cb);
    } else {
        start(run);
    }
}

void api_continue(struct exchange *exchange, const struct api_operation *operation,
                  json_t *body_taken, const void *state)
{
    struct run *run = run_create(exchange, operation);

    run->call.body = body_taken;
    if (state != NULL) {
        PRE(run->call.state != NULL);
        memcpy(run->call.state, state, operation->state_size);
    }
    if (operation->change != NULL && read_settings_seen(run) != OK) {
        run_fail(run, ERROR_INVALID);
        return;
    }
    start(run);
}

void api_resume(struct api_call *call)
{
    struct exchange *exchange = call->exchange;

    if (!exchange_is_gone(exchange)) {
        exchange_read_fresh(exchange, FRESH_LATEST, change);
    }
    exchange_release(exchange);
}

void api_resume_view(struct api_call *call)
{
    struct exchange *exchange = call->exchange;

    if (!exchange_is_gone(exchange)) {
        exchange_open_view(exchange, answer);
    }
    exchange_release(exchange);
}

struct api_call *api_call_of(struct exchange *exchange)
{
    return &((struct run *)exchange_data(exchange))->call;
}

/* --- for steps -------------------------------------------------------------------------------- */

struct bytes api_query(const struct api_call *call, const char *key)
{
    struct bytes value;

    return exchange_query(call->exchange, key, 0, &value) ? value : BYTES_NONE;
}

enum error api_query_uint(struct api_call *call, const char *key, uint64_t fallback, uint64_t max,
                          uint64_t *out)
{
    struct bytes value;

    *out = fallback;
    if (exchange_query(call->exchange, key, 0, &value) &&
        (bytes_to_uint(value, out) != OK || *out > max)) {
        return fail(call->why, ERROR_INVALID, "%s must be a number from 0 to %llu", key,
                    (unsigned long long)max);
    }
    return OK;
}

enum error api_check_members(struct api_call *call, const char *place, const char *const *allowed)
{
    return call->body == NULL ? OK
                              : document_check_members(call->body, place, allowed, NULL, call->why);
}

const json_t *api_in_same_files(const struct api_call *call, const char *kind, struct bytes name)
{
    json_t *object;
    size_t i;

    json_array_foreach(json_object_get(call->together, kind), i, object)
    {
        if (bytes_equal(json_member_bytes(object, "name"), name)) {
            return object;
        }
    }
    return NULL;
}

enum error api_not_found(struct api_call *call, const char *kind, const char *command)
{
    return fail(call->why, ERROR_NOT_FOUND, "there is no %s " BYTES_FMT ": see `caisson %s list`",
                kind, BYTES_ARG(bytes_slice(call->name, 0, 64)), command);
}
