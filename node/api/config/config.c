#include "node/api/config/config.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/bucket/bucket.h"
#include "node/api/config/abilities.h"
#include "node/api/config/config_plan.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/config/unmatched.h"
#include "node/api/config/versions.h"
#include "node/api/forms/documents.h"
#include "node/api/forms/form.h"
#include "node/api/forms/yaml_write.h"
#include "node/api/lint.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/pattern_matches.h"
#include "node/api/scans/exception_reach.h"
#include "node/api/scans/exceptions.h"
#include "node/api/setting_patterns.h"
#include "node/content/memory_claim.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/caller.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* Whatever a GET can answer must fit in a POST. */
constexpr unsigned CONFIG_SIZE_MAX = 8 * 1024 * 1024;
constexpr unsigned CONFIG_VALUES_MAX = 2000000;
/* How often a request makes its plan anew, because settings changed before its bundle arrived. */
constexpr unsigned REPLANS_MAX = 32;

static json_t *yaml_of(const json_t *documents)
{
    json_t *texts = json_array();

    for (size_t i = 0; i < json_array_size(documents); i++) {
        struct buffer text;

        buffer_init(&text, CONFIG_SIZE_MAX);
        yaml_write(&text, json_array_get(documents, i));
        json_array_append_new(texts, json_of_text(buffer_view(&text)));
        buffer_release(&text);
    }
    return texts;
}

/* One kind, with all that an editor needs. */
static enum error show_kind(struct api_call *call, const struct config_rights *rights,
                            struct bytes noun)
{
    for (size_t i = 0; i < KINDS; i++) {
        const struct form_kind *form = &form_kinds[i];
        json_t *settings, *documents;

        /* No plain form fits pipelines, or a kind that has several lists. */
        if (form->is_verbatim || form->part != NULL || !bytes_equal_string(noun, form->noun)) {
            continue;
        }
        settings = json_pack("{s:o}", form->list,
                             owned_list(call->txn, setting_handlers[i], &rights->reader));
        documents = documents_of(settings, form->noun, NULL);
        call->answer = json_pack("{s:I, s:o, s:{s:s, s:s, s:o}, s:o, s:o}", "revision",
                                 (json_int_t)catalog_settings_index(call->txn), "settings",
                                 settings, "form", "list", form->list, "about", form->about,
                                 "fields", form_describe(form->fields), "documents", documents,
                                 "yaml", yaml_of(documents));
        json_object_set_new(
            call->answer, "versions",
            versions_of_kind(rights, setting_handlers[i], agreed_time_ms(call->worker)));
        return OK;
    }
    return fail(call->why, ERROR_INVALID,
                "kind must be a kind of settings other than pipeline and gc, such as remote");
}

static enum error config_show(struct api_call *call)
{
    struct bytes noun = api_query(call, "kind");
    struct config_rights rights;
    enum error error = OK;

    config_rights_open(&rights, call->exchange, call->txn);
    if (noun.size > 0) {
        error = show_kind(call, &rights, noun);
    } else {
        call->answer = json_pack("{s:I, s:o}", "revision",
                                 (json_int_t)catalog_settings_index(call->txn), "settings",
                                 config_export(&rights));
    }
    if (error == OK && !rights.reader.reads_all) {
        json_object_set_new(call->answer, "partial", json_true());
    }
    config_rights_close(&rights);
    return error;
}

/* --- POST ------------------------------------------------------------------------------------- */

/*   plan --without a revision---------------------------------------> answer with the changes
 *   ^ `--> one bundle with all commands --> the rest of long removals --^
 *   `-- outdated --'
 *
 * A request that applies makes the plan again. It goes on if that is the plan that the client has
 * seen, which the digest tells, or without one the revision.
 *
 * Removing a remote or a virtual repository may take several commands, of which the bundle only has
 * the first. The request and the current settings may both be large, so the plan is made on a
 * background thread. */
struct applying {
    struct config_plan plan;
    bool is_planned; /* The plan and the fields up to `answer` are set. */
    unsigned n_replans;
    enum error plan_error;
    struct reason plan_why;
    bool has_revision; /* The request asks to apply the plan, not only to show it. */
    json_t *answer;    /* As far as it is known before the changes are applied. */
    size_t next;       /* The step whose removal is being completed. */
    bool is_noted;     /* The bundle's results are in the plan. */
    /* A bucket at a new place is claimed first, and then the plan is made again. */
    const struct config_step *to_claim;
    bool is_claimed;
    enum error claim_error;
    struct reason claim_why;
    struct memory_claim memory; /* For the body's tree and the plan. */
    bool has_memory;
};

static void forget_plan(struct applying *applying)
{
    config_plan_release(&applying->plan);
    json_decref(applying->answer);
    applying->answer = NULL;
}

static void applying_release(void *state)
{
    struct applying *applying = state;

    forget_plan(applying);
    memory_claim_end(&applying->memory);
}

/* Note the changes that only wait for a vote. Send further commands only for removals that are
 * incomplete: another name may already belong to a new remote. */
static void note_results(struct config_plan *plan, struct bytes body)
{
    struct bytes *bodies = memory_zero_array(plan->n + 1, sizeof *bodies);

    if (bundle_bodies(body, bodies, plan->n) == OK) {
        for (size_t i = 0; i < plan->n; i++) {
            const struct command_result result = {.body = bodies[i]};
            struct config_step *step = &plan->steps[i];
            struct policy_result waiting;

            if (policy_result_waits(bodies[i], &waiting)) {
                step->waits = api_waiting_json(&waiting, waiting.pipeline[0] != '\0'
                                                             ? bytes_of_string(waiting.pipeline)
                                                             : step->name);
            }
            step->is_ending = step->action == CONFIG_REMOVE && step->handler->has_more != NULL &&
                              step->handler->has_more(&result);
        }
    }
    free(bodies);
}

static enum error check_body(const json_t *body, struct reason *why)
{
    static const char *const allowed[] = {"settings", "prune",  "all_kinds", "skipped", "remove",
                                          "revision", "digest", "expect",    NULL};
    static const char place[] = "the request";
    struct bytes digest = BYTES_NONE;
    int64_t revision = 0;
    bool flag = false;
    enum error error = document_check_members(body, place, allowed, NULL, why);

    error = error != OK ? error : document_bool(body, place, "prune", &flag, why);
    error = error != OK ? error : document_bool(body, place, "all_kinds", &flag, why);
    error = error != OK ? error : document_text(body, place, "digest", &digest, why);
    return error != OK ? error
                       : document_int(body, place, "revision", 0, INT64_MAX, &revision, why);
}

static enum error write_bundle(struct api_call *call, const struct config_plan *plan)
{
    struct bytes *commands = memory_zero_array(plan->n + 1, sizeof *commands);

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];

        commands[i] = buffer_view(&step->command);
        if (step->states_owner) {
            exchange_state_owner(call->exchange, step->handler->owned, step->name,
                                 json_member_bytes(step->after, "owner"));
        }
    }
    if (plan->is_narrow) {
        command_narrow_bundle(call->command, call->id, call->actor, plan->seen, commands, plan->n);
    } else {
        command_bundle(call->command, call->id, call->actor, plan->seen, commands, plan->n);
    }
    free(commands);
    return buffer_status(call->command) == OK
               ? OK
               : fail(call->why, ERROR_TOO_LARGE,
                      "these changes are larger than 512 KiB in total, the limit for one Raft log "
                      "entry: apply a few kinds at a time (--kind)");
}

static void claimed_cb(void *data, enum error error, const struct reason *why)
{
    struct api_call *call = data;
    struct applying *applying = call->state;

    applying->is_claimed = true;
    applying->claim_error = error;
    applying->claim_why = *why;
    applying->is_planned = false;
    api_resume(call);
}

static void claim(struct api_call *call)
{
    const struct applying *applying = call->state;

    bucket_claim(call->worker, applying->to_claim->after, claimed_cb, call);
}

/* OK with call->wait: the place has yet to be asked. One that does not answer is accepted, because
 * files may be applied before the bucket or its key exists. Nodes write nothing there until
 * owner.json names this cluster. */
static enum error check_bucket(struct api_call *call)
{
    struct applying *applying = call->state;

    for (size_t i = 0; i < applying->plan.n; i++) {
        const struct config_step *step = &applying->plan.steps[i];
        struct reason what;

        if (step->handler != &bucket_handler || step->after == NULL ||
            exchange_is_dry_run(call->exchange) || !bucket_needs_claim(call->txn, step->after)) {
            continue;
        }
        if (!applying->is_claimed) {
            applying->to_claim = step;
            call->wait = claim;
        } else if (applying->claim_error == ERROR_CONFLICT) {
            config_plan_step_name(step, &what);
            call->detail = config_plan_step_detail(step);
            return fail(call->why, ERROR_INVALID, "%.240s: %.260s", what.text,
                        applying->claim_why.text);
        }
    }
    return OK;
}

static void note_exceptions(const struct api_call *call, const json_t *settings,
                            const struct config_plan *plan, json_t *notes)
{
    json_t *gated = NULL;

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];

        if (step->handler != &exception_handler || step->after == NULL) {
            continue;
        }
        if (gated == NULL) {
            gated = exception_gated_patterns(call->txn, settings);
            exception_gated_keep_own(call, gated);
        }
        exception_note_reach(gated, json_member_bytes(step->after, "repositories"), notes);
        exception_note_id(step->after, json_member_bytes(step->after, "name"), notes);
        exception_note_expiry(step->after, agreed_time_ms(call->worker), notes);
    }
    json_decref(gated);
}

static json_t *digest_json(const struct config_plan *plan)
{
    struct digest digest;

    config_plan_digest(plan, &digest);
    return json_of_digest(&digest);
}

static json_t *answer_of(const struct api_call *call, const json_t *settings,
                         const struct config_plan *plan)
{
    bool as_documents = bytes_equal_string(api_query(call, "as"), "documents");
    json_t *answer = json_pack("{s:I, s:o}", "revision", (json_int_t)plan->seen, "changes",
                               config_plan_json(plan, as_documents));

    /* The client sends it back, perhaps to another node, and older versions would refuse it. */
    if (catalog_level(call->txn) >= LEVEL_12) {
        json_object_set_new(answer, "digest", digest_json(plan));
    }
    if (json_array_size(plan->leftovers) > 0) {
        json_object_set(answer, "leftovers", plan->leftovers);
    }
    if (json_array_size(plan->waiting) > 0) {
        json_object_set(answer, "waiting", plan->waiting);
    }
    if (plan->prunes_only != NULL) {
        json_object_set(answer, "prunes_only", plan->prunes_only);
    }
    if (json_array_size(plan->kept) > 0) {
        json_object_set(answer, "kept", plan->kept);
    }
    if (json_object_size(plan->patterns) > 0) {
        json_t *notes = pattern_notes(call->exchange, call->txn, plan->patterns);

        note_exceptions(call, settings, plan, notes);
        json_object_set_new(answer, "patterns", notes);
    }
    return answer;
}

/* A plan without changes passes: another job may just have applied the same files. */
static enum error check_confirmed(const struct config_plan *plan, const json_t *body,
                                  struct reason *why)
{
    const json_t *confirmed = json_object_get(body, "digest");
    bool is_same = (uint64_t)json_member_int(body, "revision", 0) == plan->seen;

    if (json_is_string(confirmed)) {
        json_t *digest = digest_json(plan);

        is_same = plan->n == 0 || json_equal(digest, confirmed);
        json_decref(digest);
    }
    return is_same ? OK
                   : fail(why, ERROR_CONFLICT,
                          "someone else changed the settings in the meantime: review the "
                          "differences again");
}

static enum error make_checked_plan(const struct api_call *call, const json_t *body)
{
    const struct config_request request = {
        .actor = call->actor,
        .settings = json_object_get(body, "settings"),
        .prunes = json_is_true(json_object_get(body, "prune")),
        .prunes_all_kinds = json_is_true(json_object_get(body, "all_kinds")),
        .skipped = json_object_get(body, "skipped"),
        .remove = json_object_get(body, "remove"),
        .now_ms = agreed_time_ms(call->worker)};
    struct applying *applying = call->state;
    struct reason *why = &applying->plan_why;
    struct config_rights rights;
    enum error error;

    config_rights_open(&rights, call->exchange, call->txn);
    error = versions_check(&rights, body, request.now_ms, why);
    error = error != OK ? error : config_plan_make(&rights, &request, &applying->plan, why);
    applying->has_revision = json_object_get(body, "revision") != NULL;
    if (error == OK && applying->has_revision) {
        error = config_plan_check_rights(&applying->plan, &rights, why);
        error = error != OK ? error : check_confirmed(&applying->plan, body, why);
    }
    config_rights_close(&rights);
    return error;
}

static enum error make_plan(const struct api_call *call, const json_t *body)
{
    struct applying *applying = call->state;
    const json_t *settings = json_object_get(body, "settings");
    enum error error = check_body(body, &applying->plan_why);

    error = error != OK ? error : make_checked_plan(call, body);
    if (error != OK) {
        return error;
    }
    if (!exchange_is_dry_run(call->exchange)) {
        applying->answer = answer_of(call, settings, &applying->plan);
    }
    for (size_t i = 0; i < applying->plan.n; i++) {
        const struct config_step *step = &applying->plan.steps[i];

        if (step->action != CONFIG_WITHDRAW) {
            lint_for_dry_run(call->exchange, &(struct pattern_scope){call->txn, settings},
                             step->handler->kind->list, step->name, step->after);
        }
    }
    return OK;
}

static size_t need_of(const struct api_call *call)
{
    return 2 * call->text.size + json_tree_size_max(call->text.size, CONFIG_VALUES_MAX);
}

static void plan_run(struct exchange *exchange)
{
    struct api_call *call = api_call_of(exchange);
    struct applying *applying = call->state;
    struct catalog_txn txn;
    json_t *body = NULL;

    forget_plan(applying); /* An earlier plan of this request. */
    memory_give_back(need_of(call));
    applying->plan_error = json_parse_foreign(call->text, CONFIG_SIZE_MAX, CONFIG_VALUES_MAX, &body,
                                              &applying->plan_why);
    if (applying->plan_error == OK) {
        catalog_read(call->worker->catalog, &txn);
        call->txn = &txn;
        applying->plan_error = make_plan(call, body);
        call->txn = NULL;
        catalog_read_end(&txn);
        json_decref(body);
    }
    memory_give_back(need_of(call));
    applying->is_planned = true;
}

static void plan_done(struct exchange *exchange)
{
    exchange_hold(exchange);
    api_resume(api_call_of(exchange));
}

/* The job holds the exchange itself, and plan_done() is not called if the client has left. So the
 * driver's hold for the wait is given up until then. */
static void queue_plan(void *exchange)
{
    exchange_in_background(exchange, plan_run, plan_done);
    exchange_release(exchange);
}

static void plan_start(struct api_call *call)
{
    struct applying *applying = call->state;

    if (applying->has_memory) {
        queue_plan(call->exchange);
        return;
    }
    applying->has_memory = true;
    memory_claim_start(call->worker, &applying->memory, exchange_background_client(call->exchange),
                       need_of(call), queue_plan, call->exchange);
}

static enum error propose_plan(struct api_call *call)
{
    const struct applying *applying = call->state;
    const struct config_plan *plan = &applying->plan;
    enum error error;

    if (!applying->is_planned) {
        call->wait = plan_start;
        return OK;
    }
    if (applying->plan_error != OK) {
        *call->why = applying->plan_why;
        call->detail = json_incref(plan->refused);
        return applying->plan_error;
    }
    if (!applying->has_revision) {
        return OK;
    }
    error = check_bucket(call);
    return error == OK && call->wait == NULL && plan->n > 0 ? write_bundle(call, plan) : error;
}

static enum error config_apply(struct api_call *call)
{
    struct applying *applying = call->state;
    struct config_plan *plan = &applying->plan;

    call->has_more = true;
    if (call->result == NULL) {
        return propose_plan(call);
    }
    if (!applying->is_noted) {
        note_results(plan, call->result->body);
        applying->is_noted = true;
    } else {
        struct config_step *step = &plan->steps[applying->next];

        step->is_ending = step->is_ending && step->handler->has_more(call->result);
    }
    for (; applying->next < plan->n; applying->next++) {
        const struct config_step *step = &plan->steps[applying->next];

        if (step->is_ending) {
            call->name = step->name;
            return step->handler->remove(call);
        }
    }
    return OK;
}

static enum error config_refused(struct api_call *call, const struct command_result *result)
{
    struct applying *applying = call->state;
    struct config_plan *plan = &applying->plan;
    struct reason what;
    const char *text;
    int place = bundle_refused(result, &text);

    /* The rest of a remote can also be removed later, by removing it again. */
    if (applying->is_noted) {
        plan->steps[applying->next].is_ending = false;
        return OK;
    }
    if (bundle_is_outdated(result) && applying->n_replans++ < REPLANS_MAX) {
        applying->is_planned = false;
        call->starts_again = true;
        return OK;
    }
    if (place < 0 || (size_t)place >= plan->n) {
        return result->error;
    }
    config_plan_step_name(&plan->steps[place], &what);
    call->detail = config_plan_step_detail(&plan->steps[place]);
    return fail(call->why, result->error, "%.240s: %.260s", what.text, text);
}

/* The first vote, with all changes that would wait for one. */
static json_t *config_tried(struct api_call *call, const struct command_result *result)
{
    struct applying *applying = call->state;
    json_t *waits = NULL;

    note_results(&applying->plan, result->body);
    call->has_more = false;
    for (size_t i = 0; i < applying->plan.n; i++) {
        const struct config_step *step = &applying->plan.steps[i];
        struct reason what;

        call->has_more |= step->is_ending;
        if (step->waits == NULL) {
            continue;
        }
        if (waits == NULL) {
            waits = json_copy(step->waits);
            json_object_set_new(waits, "changes", json_array());
        }
        config_plan_step_name(step, &what);
        json_array_append_new(json_object_get(waits, "changes"),
                              json_pack("{s:s, s:O}", "what", what.text, "pipeline",
                                        json_object_get(step->waits, "pipeline")));
    }
    return waits;
}

static enum error config_show_plan(struct api_call *call)
{
    const struct applying *applying = call->state;
    const json_t *changes = json_object_get(applying->answer, "changes");

    for (size_t i = 0; i < applying->plan.n; i++) {
        if (applying->plan.steps[i].waits != NULL) {
            json_object_set(json_array_get(changes, i), "waits", applying->plan.steps[i].waits);
            call->status = 202;
        }
    }
    if (call->result != NULL) {
        json_object_set_new(applying->answer, "revision",
                            json_integer((json_int_t)call->result->index));
    }
    call->answer = json_incref(applying->answer);
    return OK;
}

const struct route routes_config[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/config", ACCESS_REVIEW, .view = config_show, .is_long = true),
    API_ROUTE(HTTP_POST_, "/api/v1/config", ACCESS_REVIEW, .body = API_BODY_TEXT,
              .body_max = CONFIG_SIZE_MAX, .state_size = sizeof(struct applying),
              .state_release = applying_release, .reads_first = true, .change = config_apply,
              .refused = config_refused, .tried = config_tried, .waits_for_all = true,
              .view = config_show_plan),
    API_ROUTE(HTTP_GET_, "/api/v1/config/abilities", ACCESS_LOGIN, .check = owned_check_online,
              .view = abilities_show, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/unmatched-patterns", ACCESS_ADMIN, .view = unmatched_list,
              .is_long = true),
    {},
};
