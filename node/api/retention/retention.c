#include "node/api/retention/retention.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/owner_rights.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/read.h"
#include "node/api/remotes/settings.h"
#include "node/api/retention/preview.h"
#include "node/api/retention/rule_body.h"
#include "node/api/setting.h"
#include "node/content/upkeep/retention_job.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/deletion_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/at_leader.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* --- rules ------------------------------------------------------------------------------------ */

/* The settings, with the time and the author of their last change. */
static json_t *stored_rule_json(struct catalog_txn *txn, const struct retention_rule *rule)
{
    json_t *object = rule_json(rule);

    json_object_set_new(object, "changed", stamp_json(txn, rule->changed_ms));
    json_object_set_new(object, "by", json_of_text(rule->actor));
    return owned_show(txn, OWNED_RETENTION, rule->name, object);
}

static enum error rule_show(struct api_call *call)
{
    struct retention_rule rule;

    if (catalog_retention_rule(call->txn, call->name, &rule) != OK) {
        return api_not_found(call, "retention rule", "retention");
    }
    call->answer = stored_rule_json(call->txn, &rule);
    return OK;
}

static enum error rule_list(struct api_call *call)
{
    json_t *list = json_array();
    struct owner_reader reader;
    struct retention_rule rule;

    owned_open_reader(call, &reader);
    RETENTION_RULE_FOR_EACH (rule, call->txn) {
        if (owner_reader_sees(&reader, OWNED_RETENTION, rule.name)) {
            json_array_append_new(list, stored_rule_json(call->txn, &rule));
        }
    }
    owner_reader_close(&reader);
    call->answer = json_pack("{s:o}", "retention", list);
    return OK;
}

/* With each time in one unit, as in other files. */
static json_t *exported_rule_json(const struct retention_rule *rule)
{
    json_t *object = rule_json(rule), *keep = json_object_get(object, "keep");

    remote_put_time(object, "undo", rule->undo_ms);
    if (rule->within_ms > 0) {
        remote_put_time(keep, "within", rule->within_ms);
    }
    if (rule->pulled_ms > 0) {
        remote_put_time(keep, "pulled", rule->pulled_ms);
    }
    return object;
}

static json_t *retention_rules_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct retention_rule rule;

    RETENTION_RULE_FOR_EACH (rule, txn) {
        json_array_append_new(list, exported_rule_json(&rule));
    }
    return list;
}

static json_t *retention_rule_find(struct catalog_txn *txn, struct bytes name)
{
    struct retention_rule rule;

    return catalog_retention_rule(txn, name, &rule) == OK ? exported_rule_json(&rule) : NULL;
}

/* After a typing error, the user would believe that the rule applies to the stage. */
static enum error check_stages(struct api_call *call, const struct retention_rule *rule)
{
    struct bytes stage;

    NAME_FOR_EACH (stage, rule->stages) {
        if (!stage_exists(call->txn, stage)) {
            return fail(call->why, ERROR_INVALID, "no pipeline has a stage " BYTES_FMT,
                        BYTES_ARG(stage));
        }
    }
    return OK;
}

/* The user would believe that the rule limits the cache. */
static enum error check_remotes(struct api_call *call, const struct retention_rule *rule)
{
    struct remote_record remote;
    struct bytes glob;

    NAME_FOR_EACH (glob, rule->repositories) {
        if (remote_of_repository(call->txn, glob, &remote) && !remote.is_ending) {
            return fail(
                call->why, ERROR_INVALID,
                BYTES_FMT
                " belongs to a remote, where retention rules do not apply: use the remote's `keep`",
                BYTES_ARG(glob));
        }
    }
    return OK;
}

static enum error check_rule(struct api_call *call, const struct retention_rule *rule)
{
    enum error error = OK;

    /* The stages of a rule in a file may belong to a pipeline in the same files, which may also
     * remove remotes, or rules to make room. */
    if (call->exchange != NULL) {
        error = check_stages(call, rule);
        error = error != OK ? error : check_remotes(call, rule);
    }
    error = error != OK ? error : retention_rule_check(call->txn, rule, call->why);
    return error == ERROR_DENIED && call->exchange == NULL ? OK : error;
}

/* Release *out in any case. */
static enum error read_rule(struct api_call *call, struct bytes name, struct rule_body *out)
{
    enum error error = rule_body_read(name, call->body, out, call->why);

    return error != OK ? error : check_rule(call, &out->rule);
}

static enum error retention_rule_put(struct api_call *call)
{
    struct rule_body body = {.rule = {.newest = 0}};
    enum error error;

    if (call->exchange == NULL) {
        rule_body_expand(call->body);
    }
    error = read_rule(call, call->name, &body);
    if (error == OK) {
        command_retention_rule_put(call->command, call->id, call->actor, &body.rule);
    }
    rule_body_release(&body);
    return error;
}

static enum error retention_rule_delete(struct api_call *call)
{
    command_retention_rule_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

/* --- what rules would remove ------------------------------------------------------------------ */

/* The state of these calls. */
struct previewing {
    struct preview preview;
    struct rule_body draft;
    struct buffer answer; /* As JSON. */
};

static void previewing_release(void *state)
{
    struct previewing *previewing = state;

    rule_body_release(&previewing->draft);
    buffer_release(&previewing->answer);
}

static struct preview *preview_of(struct exchange *exchange)
{
    return &((struct previewing *)api_call_of(exchange)->state)->preview;
}

static void search(struct exchange *exchange)
{
    preview_of(exchange)->viewer = exchange;
    preview_run(exchange_worker(exchange)->catalog, preview_of(exchange));
}

static void search_end(struct exchange *exchange, json_t *answer_taken)
{
    struct previewing *previewing = api_call_of(exchange)->state;

    response_write_json(exchange, answer_taken, &previewing->answer);
    preview_release(&previewing->preview);
}

static void search_done(struct exchange *exchange)
{
    struct previewing *previewing = api_call_of(exchange)->state;

    exchange_answer_json_text(exchange, 200, &previewing->answer);
}

static void search_start(struct api_call *call, void (*run)(struct exchange *exchange))
{
    preview_of(call->exchange)->now_ms = deletion_time_preview_ms(call->worker);
    exchange_in_background(call->exchange, run, search_done);
}

static json_t *unranked_json(const struct preview *preview)
{
    return json_pack("{s:I, s:I, s:O}", "tags", (json_int_t)preview->unranked, "removed",
                     (json_int_t)preview->unranked_removed, "examples", preview->examples);
}

static void count_run(struct exchange *exchange)
{
    const struct preview *preview = preview_of(exchange);
    json_t *rule = api_call_of(exchange)->answer;

    search(exchange);
    json_object_set_new(rule, "removes", json_integer((json_int_t)preview->tags));
    json_object_set_new(rule, "unranked", unranked_json(preview));
    search_end(exchange, json_incref(rule));
}

static void count_removals(struct api_call *call)
{
    preview_of(call->exchange)->only = call->name;
    search_start(call, count_run);
}

static void list_run(struct exchange *exchange)
{
    const struct preview *preview = preview_of(exchange);
    bool has_all_rows;
    json_t *page;

    search(exchange);
    /* A caller that sends no n may not know of pages. */
    has_all_rows = json_is_null(preview->last) || api_query(api_call_of(exchange), "n").size > 0;
    page = json_pack("{s:O, s:O, s:I, s:I, s:b, s:o}", "remove", preview->rows, "last",
                     preview->last, "tags", (json_int_t)preview->tags, "bytes",
                     (json_int_t)preview->bytes, "is_complete", preview->is_counted && has_all_rows,
                     "unranked", unranked_json(preview));
    if (preview->draft != NULL) {
        json_object_set_new(page, "removes", json_integer((json_int_t)preview->tags_of_draft));
    }
    search_end(exchange, page);
}

static void list_removals(struct api_call *call)
{
    search_start(call, list_run);
}

static enum error preview_read(struct api_call *call)
{
    struct preview *preview = &((struct previewing *)call->state)->preview;
    struct bytes last = api_query(call, "last");

    preview->only = api_query(call, "retention");
    if (preview->only.size > RETENTION_RULE_NAME_MAX) {
        return fail(call->why, ERROR_INVALID, "retention must be the name of a rule");
    }
    if (preview->only.size > 0 &&
        (preview->draft == NULL || !bytes_equal(preview->only, preview->draft->name)) &&
        owned_check_read(call, &retention_handler, preview->only) != OK) {
        return ERROR_NOT_FOUND;
    }
    if (last.size > 0 &&
        (!list_position_read(last, TAG_MAX_SIZE, &preview->after) || preview->after.number == 0 ||
         preview->after.number > RETENTION_RULES_MAX)) {
        return list_page_invalid(call);
    }
    if (api_query_uint(call, "n", PREVIEW_ROWS_MAX, PREVIEW_ROWS_MAX, &preview->rows_max) != OK ||
        preview->rows_max == 0) {
        return fail(call->why, ERROR_INVALID, "n must be a number from 1 to %u", PREVIEW_ROWS_MAX);
    }
    return OK;
}

/* ?without=NAME: as if that rule were deleted, which a draft without repositories stands for. */
static enum error without_read(struct api_call *call)
{
    struct previewing *previewing = call->state;
    struct bytes name = api_query(call, "without");
    enum error error = OK;

    if (name.size > 0) {
        previewing->draft.rule.name = name;
        previewing->preview.draft = &previewing->draft.rule;
        error = owned_check_read(call, &retention_handler, name);
    }
    return error != OK ? error : preview_read(call);
}

static enum error draft_read(struct api_call *call)
{
    struct previewing *previewing = call->state;
    struct bytes name = json_member_bytes(call->body, "retention");
    enum error error = name.size > 0 ? read_rule(call, name, &previewing->draft)
                                     : fail(call->why, ERROR_INVALID,
                                            "retention must be the rule's name, such as builds");

    previewing->preview.draft = &previewing->draft.rule;
    error = error != OK ? error : owned_check_name(call, &retention_handler, name);
    return error != OK ? error : preview_read(call);
}

/* --- what each of many drafts would remove ---------------------------------------------------- */

constexpr unsigned BATCH_ROWS = 10; /* Tags that are listed for each draft. */

constexpr unsigned BATCH_MAX = 2 * RETENTION_RULES_MAX; /* Rules that are put, and deleted. */

struct batching {
    struct rule_body bodies[BATCH_MAX];
    const struct retention_rule *drafts[BATCH_MAX]; /* NULL: it is refused. */
    size_t n;
    bool is_together;
    uint64_t now_ms;
    struct buffer answer; /* As JSON. */
};

static void batching_release(void *state)
{
    struct batching *batching = state;

    for (size_t i = 0; i < batching->n; i++) {
        rule_body_release(&batching->bodies[i]);
    }
    buffer_release(&batching->answer);
}

/* A malformed draft fails the request. One that only the catalog's state refuses, such as a rule
 * for an unknown stage, does not keep the others from being previewed. */
static enum error batch_add(struct api_call *call, const json_t *item)
{
    struct batching *batching = call->state;
    struct bytes name = json_member_bytes(item, "retention");
    struct rule_body *body = &batching->bodies[batching->n];
    enum error error;

    if (name.size == 0) {
        return fail(call->why, ERROR_INVALID,
                    "each rule must be an object with its name in retention, such as builds");
    }
    error = rule_body_read(name, item, body, call->why);
    if (error == OK && check_rule(call, &body->rule) == OK &&
        owned_check_name(call, &retention_handler, name) == OK) {
        batching->drafts[batching->n] = &body->rule;
    }
    batching->n++;
    return error;
}

static enum error batch_add_deleted(struct api_call *call, const json_t *item)
{
    struct batching *batching = call->state;
    struct retention_rule *rule = &batching->bodies[batching->n].rule;

    if (!json_is_string(item)) {
        return fail(call->why, ERROR_INVALID, "deleted must be a list of names of rules");
    }
    rule->name = bytes_of_string(json_string_value(item));
    if (owned_check_read(call, &retention_handler, rule->name) == OK) {
        batching->drafts[batching->n] = rule;
    }
    batching->n++;
    return OK;
}

static enum error batch_read(struct api_call *call)
{
    static const char *const members[] = {"retention", "deleted", "together", NULL};
    struct batching *batching = call->state;
    const json_t *list = json_object_get(call->body, "retention");
    const json_t *deleted = json_object_get(call->body, "deleted");
    const json_t *together = json_object_get(call->body, "together");
    enum error error = api_check_members(call, "the request", members);

    if (error == OK && (!json_is_array(list) || (deleted != NULL && !json_is_array(deleted)) ||
                        json_array_size(list) + json_array_size(deleted) == 0 ||
                        json_array_size(list) > RETENTION_RULES_MAX ||
                        json_array_size(deleted) > RETENTION_RULES_MAX)) {
        return fail(call->why, ERROR_INVALID,
                    "retention and deleted must be lists of at most %u rules, and not both empty",
                    RETENTION_RULES_MAX);
    }
    if (error == OK && together != NULL && !json_is_boolean(together)) {
        return fail(call->why, ERROR_INVALID, "together must be true or false");
    }
    batching->is_together = json_is_true(together);
    for (size_t i = 0; error == OK && i < json_array_size(list); i++) {
        error = batch_add(call, json_array_get(list, i));
    }
    for (size_t i = 0; error == OK && i < json_array_size(deleted); i++) {
        error = batch_add_deleted(call, json_array_get(deleted, i));
    }
    return error;
}

static int by_name(const void *a, const void *b)
{
    const struct retention_rule *x = a, *y = b;

    return bytes_compare(x->name, y->name);
}

static json_t *draft_json(struct exchange *exchange, const struct retention_rule *draft,
                          struct retention_drafts together, uint64_t now_ms)
{
    struct preview preview = {.viewer = exchange,
                              .now_ms = now_ms,
                              .draft = draft,
                              .together = together,
                              .rows_max = BATCH_ROWS};
    json_t *result;

    preview_run(exchange_worker(exchange)->catalog, &preview);
    result = json_pack("{s:I, s:O}", "tags", (json_int_t)preview.tags, "remove", preview.rows);
    preview_release(&preview);
    return result;
}

static void batch_run(struct exchange *exchange)
{
    struct batching *batching = api_call_of(exchange)->state;
    struct retention_rule *sorted = memory_alloc_array(batching->n, sizeof *sorted);
    struct retention_drafts together = {.rules = sorted};
    json_t *list = json_array();

    for (size_t i = 0; batching->is_together && i < batching->n; i++) {
        if (batching->drafts[i] != NULL) {
            sorted[together.n++] = *batching->drafts[i];
        }
    }
    qsort(sorted, together.n, sizeof *sorted, by_name);
    for (size_t i = 0; i < batching->n; i++) {
        const struct retention_rule *draft = batching->drafts[i];

        json_array_append_new(list, draft != NULL
                                        ? draft_json(exchange, draft, together, batching->now_ms)
                                        : json_null());
    }
    free(sorted);
    response_write_json(exchange, json_pack("{s:o}", "previews", list), &batching->answer);
}

static void batch_done(struct exchange *exchange)
{
    struct batching *batching = api_call_of(exchange)->state;

    exchange_answer_json_text(exchange, 200, &batching->answer);
}

static void batch_start(struct api_call *call)
{
    struct batching *batching = call->state;

    batching->now_ms = deletion_time_preview_ms(call->worker);
    exchange_in_background(call->exchange, batch_run, batch_done);
}

/* --- runs: the leader's ----------------------------------------------------------------------- */

static void post_run(struct exchange *exchange)
{
    if (!goes_to_leader(exchange)) {
        uint64_t run = retention_job_start(exchange_worker(exchange)->upkeep->retention);

        exchange_answer_json(exchange, 202, json_pack("{s:I}", "run", (json_int_t)run));
    }
}

static void get_runs(struct exchange *exchange)
{
    struct retention_job_status status;

    if (!goes_to_leader(exchange)) {
        retention_job_status(exchange_worker(exchange)->upkeep->retention, &status);
        exchange_answer_json(exchange, 200,
                             json_pack("{s:I, s:I}", "done", (json_int_t)status.done, "removed",
                                       (json_int_t)status.removed));
    }
}

/* --- explanation ------------------------------------------------------------------------------ */

struct explanation {
    struct bytes repository, tag;
    uint64_t now_ms;
    struct retention_reason answer;
    enum error error;
};

/* For a tag that is missing: if it was there once, its end and the way back. */
static void explain_removal(struct catalog_txn *txn, struct explanation *explanation)
{
    struct bytes repository = explanation->repository, tag = explanation->tag;
    struct reason *why = &explanation->answer.why;
    struct tag_interval last;

    reason_set(why, BYTES_FMT " has no tag " BYTES_FMT, BYTES_ARG(repository), BYTES_ARG(tag));
    INTERVAL_FOR_EACH_BACK (last, txn, repository, tag, 1) {
        struct bytes by = last.to_actor, rules = BYTES_LITERAL("retention/");
        bool is_by_rule = bytes_starts_with(by, rules);
        struct manifest_record manifest;
        struct deleted_manifest deleted;
        char time[CLOCK_TEXT_MAX];
        struct reason way = {"its image was also deleted"};
        struct write_rule rule;

        catalog_write_rule(txn, repository, &rule);
        if (rule.mode != WRITE_OPEN) {
            way = (struct reason){"the repository accepts no pushes, so it cannot be restored"};
        } else if (catalog_manifest(txn, repository, &last.digest, &manifest) == OK ||
                   catalog_deleted_manifest(txn, repository, &last.digest, &deleted) == OK) {
            reason_set(&way, "`caisson tag restore " BYTES_FMT ":" BYTES_FMT "` restores it",
                       BYTES_ARG(repository), BYTES_ARG(tag));
        }
        by = is_by_rule                            ? bytes_slice(by, rules.size, by.size)
             : bytes_equal_string(by, "retention") ? BYTES_LITERAL("its expiry")
                                                   : by;
        clock_format(stamp_time(txn, last.to_ms), time);
        reason_set(why, BYTES_FMT " has no tag " BYTES_FMT ": %s" BYTES_FMT " removed it at %s; %s",
                   BYTES_ARG(repository), BYTES_ARG(tag), is_by_rule ? "the rule " : "",
                   BYTES_ARG(by), time, way.text);
    }
}

static void explain_run(struct exchange *exchange)
{
    struct explanation *explanation = api_call_of(exchange)->state;
    struct catalog_txn txn;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    explanation->error = retention_explain(&txn, explanation->repository, explanation->tag,
                                           explanation->now_ms, &explanation->answer);
    if (explanation->error != OK) {
        explain_removal(&txn, explanation);
    }
    catalog_read_end(&txn);
}

static void explain_done(struct exchange *exchange)
{
    struct explanation *explanation = api_call_of(exchange)->state;
    const struct retention_reason *answer = &explanation->answer;

    if (explanation->error != OK) {
        exchange_fail(exchange, explanation->error, &answer->why);
    } else {
        exchange_answer_json(
            exchange, 200,
            json_pack("{s:o, s:o, s:b, s:o, s:s, s:o, s:o, s:o}", "repository",
                      json_of_text(explanation->repository), "tag", json_of_text(explanation->tag),
                      "stays", (int)answer->stays, "retention",
                      answer->rule[0] != '\0' ? json_string(answer->rule) : json_null(), "why",
                      answer->why.text, "until", json_of_time(answer->until_ms), "ends",
                      json_of_time(answer->end_ms), "waits_until",
                      json_of_time(deletion_time_waits_until(exchange_worker(exchange)))));
    }
}

static enum error explain_read(struct api_call *call)
{
    struct explanation *explanation = call->state;

    explanation->repository = api_query(call, "repository");
    explanation->tag = api_query(call, "tag");
    if (!repository_name_is_valid(explanation->repository) || !tag_is_valid(explanation->tag)) {
        return fail(call->why, ERROR_INVALID, "specify a repository and one of its tags");
    }
    explanation->repository = exchange_repository(call->exchange, explanation->repository);
    return exchange_check_action(call->exchange, ACTION_PULL, explanation->repository, call->why);
}

static void explain_start(struct api_call *call)
{
    struct explanation *explanation = call->state;

    explanation->now_ms = deletion_time_preview_ms(call->worker);
    exchange_in_background(call->exchange, explain_run, explain_done);
}

const struct setting_handler retention_handler = {
    &form_kinds[KIND_RETENTION], retention_rules_export,   retention_rule_put,
    retention_rule_delete,       .owned = OWNED_RETENTION, .find = retention_rule_find};

const struct route routes_retention[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/retention", ACCESS_REVIEW, .view = rule_list),
    API_ROUTE(HTTP_GET_, "/api/v1/retention/{retention}", ACCESS_REVIEW,
              .owned = &retention_handler, .view = rule_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/retention/{retention}", ACCESS_OWNER, .body = API_BODY_JSON,
              .setting = &retention_handler, .change = retention_rule_put, .view = rule_show,
              .then = count_removals, .reads_first = true, .state_size = sizeof(struct previewing),
              .state_release = previewing_release),
    API_ROUTE(HTTP_DELETE_, "/api/v1/retention/{retention}", ACCESS_OWNER,
              .owned = &retention_handler, .change = retention_rule_delete),
    API_ROUTE(HTTP_GET_, "/api/v1/retention-preview", ACCESS_REVIEW, .view = without_read,
              .then = list_removals, .state_size = sizeof(struct previewing),
              .state_release = previewing_release),
    API_ROUTE(HTTP_POST_, "/api/v1/retention-preview", ACCESS_REVIEW, .body = API_BODY_JSON,
              .view = draft_read, .then = list_removals, .state_size = sizeof(struct previewing),
              .state_release = previewing_release),
    API_ROUTE(HTTP_POST_, "/api/v1/retention-preview/batch", ACCESS_REVIEW, .body = API_BODY_JSON,
              .view = batch_read, .then = batch_start, .state_size = sizeof(struct batching),
              .state_release = batching_release),
    ROUTE(HTTP_GET_, "/api/v1/retention-runs", ACCESS_ADMIN, get_runs),
    ROUTE(HTTP_POST_, "/api/v1/retention-runs", ACCESS_ADMIN, post_run),
    API_ROUTE(HTTP_GET_, "/api/v1/retention-why", ACCESS_LOGIN, .view = explain_read,
              .then = explain_start, .state_size = sizeof(struct explanation)),
    {},
};
