#include "node/api/promotion/call.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/decision.h"
#include "node/api/promotion/again.h"
#include "node/api/promotion/body.h"
#include "node/api/promotion/layers.h"
#include "node/api/promotion/linked.h"
#include "node/api/promotion/observer.h"
#include "node/api/promotion/preview.h"
#include "node/api/promotion/visible.h"
#include "node/content/pull_check.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/job_origin.h"
#include "node/http/handler/propose.h"
#include "node/http/response.h"
#include "node/promoter/verify.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr size_t MARKER_FACTS_MAX = 64 * 1024;
constexpr int COMMITS_MAX = 5;       /* Commits are repeated if the plan has changed. */
constexpr int LAYERS_MS = 10000;     /* How long a change waits for layers, unless it has a wait. */
constexpr int CHECK_MS = 500;        /* A check of the files gets at least this long. */
constexpr int VAIN_VERIFIES_MAX = 2; /* The keys may change during a verification. */

/* --- life ------------------------------------------------------------------------------------ */

static void look(struct observer *observer, struct catalog_txn *txn);
static void looked(struct observer *observer);

struct promotion_call *promotion_call_make(struct exchange *exchange, enum promotion_call_kind kind)
{
    struct promotion_call *call = memory_zero(sizeof *call);

    call->exchange = exchange;
    call->kind = kind;
    call->began_ms = clock_monotonic_ms();
    if (kind != CALL_CREATE) {
        snprintf(call->id, sizeof call->id, BYTES_FMT,
                 BYTES_ARG(exchange_parameter(exchange, "id")));
    }
    call->propose.data = call->read.data = call->verify.data = call;
    call->observer = (struct observer){
        .exchange = exchange, .is_for_write = kind != CALL_GET, .look = look, .looked = looked};
    uv_timer_init(&exchange_worker(exchange)->loop, &call->timer);
    call->timer.data = call;
    exchange_hold(exchange);
    return call;
}

static void timer_closed_cb(uv_handle_t *handle)
{
    struct promotion_call *call = handle->data;

    promotion_body_release(&call->body);
    json_decref(call->decision);
    json_decref(call->answer.document);
    buffer_release(&call->answer_text);
    evidence_wanted_release(&call->wanted);
    linked_call_release(call->linked);
    free(call);
}

void promotion_call_end(struct promotion_call *call)
{
    promotion_call_suspend(call, CALL_ENDED);
    observer_close(&call->observer);
    exchange_release(call->exchange);
    call->exchange = NULL;
    uv_close((uv_handle_t *)&call->timer, timer_closed_cb);
}

void promotion_call_fail(struct promotion_call *call, enum error error, const struct reason *why)
{
    exchange_fail(call->exchange, error, why);
    promotion_call_end(call);
}

void promotion_call_fail_unknown(struct promotion_call *call)
{
    exchange_fail_as(call->exchange, 404, "NOT_FOUND", NULL, PROMOTION_UNKNOWN);
    promotion_call_end(call);
}

/* --- waiting ---------------------------------------------------------------------------------- */

void promotion_call_suspend(struct promotion_call *call, enum promotion_call_state state)
{
    PRE(call->state == CALL_RUNNING);
    call->state = state;
}

void promotion_call_resume(struct promotion_call *call, enum promotion_call_state state)
{
    PRE(call->state == state);
    call->state = CALL_RUNNING;
}

static void read_cb(struct control_read *request, enum error error)
{
    struct promotion_call *call = request->data;

    promotion_call_resume(call, CALL_READING);
    if (error != OK) {
        promotion_call_fail(call, error, NULL);
    } else {
        call->next(call);
    }
}

void promotion_call_read(struct promotion_call *call, promotion_call_step next)
{
    promotion_call_suspend(call, CALL_READING);
    call->next = next;
    control_read(exchange_worker(call->exchange), &call->read, read_cb);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct promotion_call *call = request->data;

    promotion_call_resume(call, CALL_PROPOSING);
    call->applied(call, error, result);
}

void promotion_call_propose(struct promotion_call *call, struct buffer *command,
                            promotion_call_applied applied)
{
    PRE(call->kind != CALL_GET);
    promotion_call_suspend(call, CALL_PROPOSING);
    call->applied = applied;
    job_origin_add(call->exchange, command);
    call->propose.bytes = *command;
    *command = (struct buffer){};
    exchange_propose(call->exchange, &call->propose, proposed_cb);
}

static void work_run(void *data)
{
    struct promotion_call *call = data;

    call->work(call);
}

static void work_done(void *data)
{
    struct promotion_call *call = data;

    promotion_call_resume(call, CALL_WORKING);
    if (exchange_is_gone(call->exchange)) {
        promotion_call_end(call);
    } else if (call->error != OK) {
        promotion_call_fail(call, call->error, &call->why);
    } else {
        call->next(call);
    }
}

void promotion_call_work(struct promotion_call *call, promotion_call_step work,
                         promotion_call_step next)
{
    promotion_call_suspend(call, CALL_WORKING);
    call->work = work;
    call->next = next;
    exchange_await_background(call->exchange, !call->body.is_dry_run, work_run, work_done, call);
}

/* --- answers --------------------------------------------------------------------------------- */

/* The status of the answer, by the promotion's state. A recorded decision is never an error, and
 * neither is a GET. */
static unsigned status_of(const struct promotion_call *call, const struct promotion *promotion,
                          const struct evaluation *evaluation, const char **code)
{
    *code = NULL;
    if (promotion->state == PROMOTION_OPEN) {
        if (call->kind == CALL_CREATE && strcmp(evaluation->code, "FROZEN") == 0) {
            *code = "FROZEN";
            return 423;
        }
        if (call->kind == CALL_CREATE && evaluation->result == EVALUATION_BLOCKED) {
            *code = "GATE_FAILED";
            return 412;
        }
        if (call->kind == CALL_CREATE && evaluation->result == EVALUATION_MOVED) {
            *code = "TAG_MOVED";
            return 409;
        }
        return call->kind == CALL_GET ? 200 : 202;
    }
    if (call->kind == CALL_CREATE && promotion->state == PROMOTION_SUPERSEDED) {
        *code = "TAG_MOVED";
        return 409;
    }
    return 200;
}

static void send_answer(struct promotion_call *call, const struct promotion_answer *answer)
{
    if (answer->commit_index > 0) {
        exchange_set_index(call->exchange, answer->commit_index);
    }
    if (answer->code != NULL) {
        const char *text = json_member_string(answer->document, "summary");

        exchange_fail_as(call->exchange, answer->status, answer->code, answer->document, "%s",
                         text != NULL ? text : "");
    } else {
        FAILPOINT("promotion.before_answer");
        if (answer->document != NULL) {
            exchange_answer_json(call->exchange, answer->status, answer->document);
        } else {
            exchange_answer_json_text(call->exchange, answer->status, &call->answer_text);
        }
        FAILPOINT("promotion.after_answer");
    }
    promotion_call_end(call);
}

/* Linked promotions may repeat in some stages and be new in others. */
static void add_repetition(const struct promotion_call *call, json_t *document)
{
    char repetition = call->repetitions[linked_call_index(call)];
    const char *name = repetition == REPETITION_KEY        ? "key"
                       : repetition == REPETITION_OPEN     ? "open"
                       : repetition == REPETITION_ACHIEVED ? "achieved"
                                                           : NULL;

    if (name != NULL) {
        json_object_set_new(document, "repetition", json_string(name));
    }
    if (name != NULL || call->is_repeat) {
        json_object_set_new(document, "is_repeat", json_true());
    }
}

/* The other promotion has the same items, so the caller may see it. */
static void add_identical(struct catalog_txn *txn, const struct promotion *promotion,
                          json_t *document)
{
    struct promotion other;

    if (repetition_load_identical(txn, promotion, &other)) {
        json_object_set_new(document, "identical",
                            json_pack("{s:o, s:o}", "id", json_of_text(other.id), "requester",
                                      json_of_text(other.requester)));
        promotion_destroy(&other);
    }
}

/* What costs too much for the promotions of a list. */
static void add_details(const struct promotion_call *call, struct catalog_txn *txn,
                        const struct promotion *promotion, json_t *document)
{
    const bool is_all_visible = promotion_is_all_visible(call->exchange, txn, promotion);
    const bool is_preview = call->body.is_dry_run && call->body.request.kind == KIND_PROMOTE;
    const bool may_have_fix = !call->body.is_dry_run && is_all_visible &&
                              json_object_get(document, "failed_images") != NULL;
    struct pipeline *pipeline = NULL;
    struct access_view access;

    /* With one image, the gates' own texts say everything. */
    if (promotion->state == PROMOTION_OPEN && promotion->n_items > 1 && is_all_visible) {
        view_add_failures(txn, promotion, agreed_time_ms(exchange_worker(call->exchange)),
                          json_object_get(document, "gates"));
    }
    if (!(is_preview || may_have_fix) ||
        policy_load(txn, promotion->pipeline, &pipeline, NULL) != OK) {
        return;
    }
    exchange_view_access(call->exchange, txn, &access);
    if (is_preview) {
        preview_add(txn, &access, pipeline, promotion, document);
    } else {
        again_add(txn, &access, pipeline_stage(pipeline, promotion->to), promotion, document);
    }
    pipeline_release(pipeline);
}

/* A text that changes with the promotion's plan and with the results of its gates. It says nothing
 * about their details, which the caller may not see. */
static void write_marker(const struct promotion *promotion, const struct evaluation *evaluation,
                         char out[DIGEST_HEX_MAX])
{
    struct digest digest;
    struct buffer facts;

    buffer_init(&facts, MARKER_FACTS_MAX);
    pack_digest(&facts, &promotion->plan_hash);
    pack_uint(&facts, promotion->n_approvals);
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        pack_uint(&facts, evaluation->gates[i].result);
        pack_bool(&facts, evaluation->gates[i].is_by_scanner);
        pack_string(&facts, bytes_of_string(evaluation->gates[i].code));
    }
    digest_of(DIGEST_SHA256, buffer_view(&facts), &digest);
    buffer_release(&facts);
    digest_format_hex(&digest, out);
    out[MARKER_SIZE] = '\0';
}

/* Does the request name the marker of an earlier answer, and has that changed? */
static bool has_news(const struct promotion_call *call, const struct observation *seen)
{
    char marker[DIGEST_HEX_MAX];

    if (call->marker[0] == '\0') {
        return false;
    }
    write_marker(&seen->promotion, &seen->evaluation, marker);
    return strcmp(marker, call->marker) != 0;
}

void promotion_call_write_answer(struct promotion_call *call, struct catalog_txn *txn,
                                 const struct promotion *promotion,
                                 const struct evaluation *evaluation)
{
    json_t *document = promotion_visible_view(call->exchange, txn, promotion, evaluation);
    const char *code;
    unsigned status = status_of(call, promotion, evaluation, &code);

    add_details(call, txn, promotion, document);
    if (call->kind == CALL_CREATE && promotion->state == PROMOTION_OPEN) {
        add_identical(txn, promotion, document);
    }
    add_repetition(call, document);
    if (promotion->state == PROMOTION_OPEN && !call->body.is_dry_run) {
        char marker[DIGEST_HEX_MAX];

        write_marker(promotion, evaluation, marker);
        json_object_set_new(document, "marker", json_string(marker));
    }
    if (call->body.is_dry_run) {
        json_object_set_new(document, "dry_run", json_true());
        json_object_del(document, "id");
        if (call->brings_nothing) {
            json_object_set_new(document, "brings_nothing", json_true());
        }
        status = 200;
        code = NULL;
    }
    /* Writing and freeing a release's document would take the loop milliseconds. */
    if (code == NULL && call->linked == NULL) {
        buffer_release(&call->answer_text);
        response_write_json(call->exchange, document, &call->answer_text);
        document = NULL;
    }
    call->answer = (struct promotion_answer){document, status, code, promotion->commit_index};
}

static void answer(struct promotion_call *call, promotion_call_step again)
{
    struct promotion_answer taken = call->answer;

    call->answer.document = NULL;
    if (call->linked == NULL || linked_call_collect(call, &taken)) {
        send_answer(call, &taken);
        return;
    }
    call->commits = call->verifications = call->vain_verifications = 0;
    call->is_unreadable = false;
    again(call);
}

/* --- evidence -------------------------------------------------------------------------------- */

static void verified_cb(struct verify *verify, size_t n_recorded)
{
    struct promotion_call *call = verify->data;

    call->vain_verifications += n_recorded == 0;
    promotion_call_resume(call, CALL_VERIFYING);
    call->next(call);
}

bool promotion_call_find_evidence(struct promotion_call *call, struct catalog_txn *txn,
                                  const struct promotion *promotion,
                                  const struct evaluation *evaluation)
{
    uint64_t now_ms = agreed_time_ms(exchange_worker(call->exchange));

    if (promotion->state != PROMOTION_OPEN || call->verifications == VERIFY_ROUNDS_MAX ||
        call->vain_verifications == VAIN_VERIFIES_MAX) {
        return false;
    }
    evidence_wanted_release(&call->wanted);
    if (call->kind == CALL_GET) {
        evidence_wanted_find_excerpts(txn, promotion, evaluation, now_ms, &call->wanted);
    } else {
        evidence_wanted_find(txn, promotion, evaluation, now_ms, &call->wanted);
    }
    return call->wanted.n > 0;
}

void promotion_call_conclude(struct promotion_call *call, promotion_call_step again)
{
    if (call->wanted.n == 0) {
        answer(call, again);
        return;
    }
    call->verifications++;
    call->next = again;
    promotion_call_suspend(call, CALL_VERIFYING);
    verify_start(exchange_worker(call->exchange), &call->verify, &call->wanted, verified_cb);
}

/* --- evaluate, commit, sleep ------------------------------------------------------------------ */

/* A follower gets the result from the leader before it applies the entry itself. */
void promotion_call_evaluate_after(struct promotion_call *call, const struct command_result *result)
{
    promotion_call_suspend(call, CALL_READING);
    call->next = promotion_call_evaluate;
    control_wait_applied(exchange_worker(call->exchange), &call->read, result->index, read_cb);
}

static void commit_applied(struct promotion_call *call, enum error error,
                           const struct command_result *result)
{
    if (error != OK) {
        /* The promotion is stored, and may still be committed; the client finds it by its id. */
        exchange_set_header(call->exchange, "Retry-After", "1");
        exchange_fail_as(call->exchange, 503, "UNAVAILABLE", json_pack("{s:s}", "id", call->id),
                         "the outcome of promotion %s is not known yet: query it again", call->id);
        promotion_call_end(call);
    } else if (result->error == OK || result->error == ERROR_CANCELED) {
        /* ERROR_CANCELED: caches made room for the promotion, so try again. */
        promotion_call_evaluate_after(call, result);
    } else if (call->linked != NULL) {
        /* A stage that is read-only or over its quota must not stop the others. */
        call->linked->commit_error = result->why;
        promotion_call_evaluate_after(call, result);
    } else {
        promotion_call_fail(call, result->error, &result->why);
    }
}

/* While the call waited, its client may have left, or lost its login. */
static bool has_lost_client(struct promotion_call *call)
{
    return exchange_is_gone(call->exchange) || !exchange_is_confirmed(call->exchange);
}

/* Until when the call waits for layers, by the monotonic clock. Most such waits are short, so even
 * a client that did not ask to wait is usually told "committed". */
static uint64_t layers_deadline_ms(const struct promotion_call *call)
{
    return call->body.wait_ms > 0 ? call->deadline_ms : call->began_ms + LAYERS_MS;
}

static void checked_cb(void *data)
{
    struct promotion_call *call = data;
    struct buffer command = api_command();

    uv_timer_stop(&call->timer);
    promotion_call_resume(call, CALL_CHECKING);
    call->is_unreadable = !pull_check_has_passed(call->check);
    if (!has_lost_client(call) &&
        pull_check_command(call->check, exchange_actor(call->exchange), &command)) {
        promotion_call_propose(call, &command, commit_applied);
    } else {
        buffer_release(&command);
        promotion_call_evaluate(call);
    }
}

static void check_late_cb(uv_timer_t *timer)
{
    pull_check_cancel(((struct promotion_call *)timer->data)->check);
}

static void check_and_commit(struct promotion_call *call, const struct promotion *promotion,
                             const struct evaluation *evaluation)
{
    struct worker *worker = exchange_worker(call->exchange);
    uint64_t now_ms = clock_monotonic_ms(), end_ms = layers_deadline_ms(call);
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;

    call->commits++;
    catalog_read(worker->catalog, &txn);
    call->check = pull_check_make(worker, &txn, promotion, evaluation);
    catalog_read_end(&txn);
    if (call->check != NULL) {
        promotion_call_suspend(call, CALL_CHECKING);
        pull_check_start(call->check, checked_cb, call);
        uv_timer_start(&call->timer, check_late_cb,
                       end_ms > now_ms + CHECK_MS ? end_ms - now_ms : CHECK_MS, 0);
        return;
    }
    command = api_command();
    command_id_make(&id);
    command_promotion_commit_checked(&command, &id, exchange_actor(call->exchange),
                                     bytes_of_string(call->id), &(struct digest){});
    promotion_call_propose(call, &command, commit_applied);
}

static bool wants_commit(const struct promotion_call *call, const struct observation *seen)
{
    return call->kind != CALL_GET && call->commits < COMMITS_MAX && !call->is_unreadable &&
           (call->linked == NULL || call->linked->commit_error.text[0] == '\0') &&
           evaluation_is_due(&seen->evaluation) && !seen->is_left_to_leader;
}

/* Until when the call would wait for this open promotion, by the monotonic clock. */
static uint64_t sleep_deadline_ms(const struct promotion_call *call, const struct observation *seen)
{
    const struct evaluation *evaluation = &seen->evaluation;

    if (call->observer.is_over || has_news(call, seen)) {
        return 0;
    }
    if (call->kind != CALL_GET &&
        (seen->is_left_to_leader || evaluation->gives_way ||
         layers_are_coming(exchange_worker(call->exchange), evaluation))) {
        return layers_deadline_ms(call);
    }
    return call->deadline_ms;
}

static enum promotion_call_choice choose(struct promotion_call *call, struct catalog_txn *txn,
                                         const struct observation *seen)
{
    if (seen == NULL || !promotion_is_visible(call->exchange, txn, &seen->promotion)) {
        return CHOICE_UNKNOWN;
    }
    if ((call->kind == CALL_GET ? seen->wants_excerpts : seen->wants_evidence) &&
        promotion_call_find_evidence(call, txn, &seen->promotion, &seen->evaluation)) {
        return CHOICE_CONCLUDE;
    }
    if (wants_commit(call, seen)) {
        return CHOICE_COMMIT;
    }
    call->sleep_until_ms = sleep_deadline_ms(call, seen);
    if (seen->promotion.state == PROMOTION_OPEN && clock_monotonic_ms() < call->sleep_until_ms) {
        return CHOICE_SLEEP;
    }
    promotion_call_write_answer(call, txn, &seen->promotion, &seen->evaluation);
    return CHOICE_CONCLUDE;
}

static void look(struct observer *observer, struct catalog_txn *txn)
{
    struct promotion_call *call = container_of(observer, struct promotion_call, observer);

    call->choice = choose(call, txn, observer->seen);
}

static void looked(struct observer *observer)
{
    struct promotion_call *call = container_of(observer, struct promotion_call, observer);

    promotion_call_resume(call, CALL_OBSERVING);
    if (has_lost_client(call)) {
        promotion_call_end(call);
        return;
    }
    switch (call->choice) {
    case CHOICE_UNKNOWN:
        promotion_call_fail_unknown(call);
        break;
    case CHOICE_CONCLUDE:
        promotion_call_conclude(call, promotion_call_evaluate);
        break;
    case CHOICE_COMMIT:
        check_and_commit(call, &observer->seen->promotion, &observer->seen->evaluation);
        break;
    case CHOICE_SLEEP:
        /* Start counting again: the plan may have changed by the time the promotion is ready. */
        call->commits = 0;
        promotion_call_suspend(call, CALL_OBSERVING);
        observer_sleep(observer, call->sleep_until_ms);
        break;
    }
}

void promotion_call_evaluate(struct promotion_call *call)
{
    promotion_call_suspend(call, CALL_OBSERVING);
    observer_look(&call->observer, call->id);
}
