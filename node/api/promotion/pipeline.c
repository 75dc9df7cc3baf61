#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/name.h"
#include "node/api/forms/form.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/promotion/pipeline_body.h"
#include "node/api/promotion/pipeline_edit.h"
#include "node/api/promotion/pipeline_trial.h"
#include "node/api/promotion/visible.h"
#include "node/api/readable.h"
#include "node/api/setting.h"
#include "node/api/standing.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/changes/policy_warnings.h"
#include "promotion/changes/vote.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/views/gate_urls.h"
#include "promotion/views/view.h"
#include "store/catalog/command.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* Pipelines: their documents. */

/* --- GET /pipelines, /pipelines/{pipeline} --------------------------------------------------- */

/* The pipeline that has a stage for ?repository=. Empty: none. */
static struct bytes pipeline_of_query(struct api_call *call)
{
    struct bytes repository = api_query(call, "repository");
    struct write_rule rule = {};

    if (repository_name_is_valid(repository)) {
        catalog_write_rule(call->txn, repository, &rule);
    }
    return rule.pipeline;
}

enum error pipeline_list(struct api_call *call)
{
    const struct bytes name = api_query(call, "name"), holder = pipeline_of_query(call);
    const bool has_repository = api_query(call, "repository").size > 0;
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct policy_record policy;
    struct settings_viewer viewer;
    json_t *list = json_array();

    settings_viewer_init(&viewer, call->exchange, call->txn);
    POLICY_FOR_EACH (policy, call->txn) {
        struct waiting_change pending;
        struct policy_change change;
        bool waits;

        if ((name.size > 0 && !bytes_equal(name, policy.name)) ||
            (has_repository && !bytes_equal(holder, policy.name)) ||
            !pipeline_is_visible(&viewer, policy.name)) {
            continue;
        }
        waits = policy_change_find(call->txn, policy.name, now_ms, &change) == OK ||
                pending_change_find(call->txn, policy.name, NULL, now_ms, &pending);
        json_array_append_new(
            list, json_pack("{s:o, s:I, s:o, s:o, s:o, s:o, s:b}", "name",
                            json_of_text(policy.name), "number", (json_int_t)policy.number,
                            "revision", json_of_digest(&policy.revision), "changed",
                            stamp_json(call->txn, policy.time_ms), "by", json_of_text(policy.actor),
                            "document", view_document(policy.document, false), "change_waits",
                            (int)waits));
        owned_show(call->txn, OWNED_PIPELINE, policy.name,
                   json_array_get(list, json_array_size(list) - 1));
        json_object_set_new(json_array_get(list, json_array_size(list) - 1), "standing",
                            standing_json(call->exchange, call->txn, policy.name));
        if (bytes_equal(api_query(call, "yaml"), policy.name)) {
            pipeline_edit_describe(call, &policy, json_array_get(list, json_array_size(list) - 1));
        }
    }
    call->answer = json_pack("{s:o, s:b, s:b}", "pipelines", list, "is_complete", !viewer.is_cut,
                             "may_create", pipeline_edit_may_create(call));
    return OK;
}

static void set_etag(struct api_call *call, const struct digest *revision)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(revision, text);
    exchange_set_header(call->exchange, "ETag", "\"%s\"", text);
}

enum error pipeline_get(struct api_call *call)
{
    struct policy_record record;
    uint64_t number;
    enum error error = api_query_uint(call, "number", 0, INT64_MAX, &number);

    if (error != OK) {
        return error;
    }
    error = number > 0 ? policy_find_number(call->txn, call->name, number, &record)
                       : policy_find(call->txn, call->name, &record);
    if (error != OK || pipeline_check_visible(call->exchange, call->txn, call->name, NULL) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, "there is no such pipeline%s",
                    exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE)
                        ? "; create it with caisson apply -f FILE"
                        : " that you may read: see `caisson pipeline list`");
    }
    set_etag(call, &record.revision);
    /* The record's text came from json_write(): if nothing is hidden and there is no owner, the
     * answer has the same bytes. */
    call->answer = view_document(record.document, false);
    if (number == 0) {
        owned_show(call->txn, OWNED_PIPELINE, call->name, call->answer);
    }
    return OK;
}

/* --- GET /pipelines/{pipeline}/revisions ------------------------------------------------------ */

constexpr int REVISIONS_DEFAULT = 50;
constexpr int REVISIONS_MAX = 500;

enum error pipeline_list_revisions(struct api_call *call)
{
    struct policy_record record;
    uint64_t n, before = 0, number;
    json_t *list;
    enum error error = api_query_uint(call, "n", REVISIONS_DEFAULT, REVISIONS_MAX, &n);

    error = error != OK ? error : api_query_uint(call, "before", 0, INT64_MAX, &before);
    if (error != OK) {
        return error;
    }
    if (policy_find(call->txn, call->name, &record) != OK ||
        pipeline_check_visible(call->exchange, call->txn, call->name, NULL) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, "there is no such pipeline");
    }
    list = json_array();
    number = before > 0 && before - 1 < record.number ? before - 1 : record.number;
    for (; number > 0 && json_array_size(list) < n; number--) {
        if (policy_find_number(call->txn, call->name, number, &record) == OK) {
            json_array_append_new(list, json_pack("{s:I, s:o, s:o, s:o, s:I}", "number",
                                                  (json_int_t)number, "revision",
                                                  json_of_digest(&record.revision), "changed",
                                                  stamp_json(call->txn, record.time_ms), "by",
                                                  json_of_text(record.actor), "raft_index",
                                                  (json_int_t)record.index));
        }
    }
    call->answer = json_pack("{s:o, s:o}", "name", json_of_text(call->name), "revisions", list);
    return OK;
}

/* --- PUT /pipelines/{pipeline} --------------------------------------------------------------- */

/* If-Match: a revision, with or without quotes. */
static enum error read_condition(struct api_call *call, struct digest *expected)
{
    struct bytes value = exchange_header(call->exchange, "If-Match");

    if (value.size == 0 || bytes_equal_string(value, "*")) {
        return OK;
    }
    if (value.size > 2 && value.data[0] == '"' && value.data[value.size - 1] == '"') {
        value = bytes_slice(value, 1, value.size - 2);
    }
    return digest_parse(value, expected) == OK
               ? OK
               : fail(call->why, ERROR_INVALID,
                      "If-Match must be the pipeline's revision, from its ETag");
}

/* The effect that the document would have now. */
static json_t *dry_run_json(struct api_call *call, struct pipeline *pipeline, struct bytes document)
{
    return json_pack("{s:b, s:o, s:o, s:o*}", "dry_run", 1, "revision",
                     json_of_digest(&pipeline->revision), "open", pipeline_trial(call, pipeline),
                     "warnings", policy_warnings_of_document(call->txn, call->name, document));
}

static bool is_dry_run(const struct api_call *call)
{
    struct bytes value;

    return call->exchange != NULL && exchange_query(call->exchange, "dry_run", 0, &value) &&
           !bytes_equal_string(value, "0");
}

enum error pipeline_check_name(struct api_call *call)
{
    return pipeline_name_is_valid(call->name)
               ? OK
               : fail(call->why, ERROR_INVALID,
                      "a pipeline's name must consist of at most %d " PIPELINE_NAME_CHARACTERS,
                      PIPELINE_NAME_MAX);
}

/* Checks everything that needs no log entry, so that a bad document does not cost one. */
enum error pipeline_put(struct api_call *call)
{
    struct pipeline *pipeline = NULL;
    struct digest expected = {};
    struct buffer text;
    enum error error = pipeline_body_check(call, &text, &pipeline);

    if (error == OK && call->exchange != NULL) {
        error = read_condition(call, &expected);
    }
    if (error == OK && is_dry_run(call)) {
        call->answer = dry_run_json(call, pipeline, buffer_view(&text));
    } else if (error == OK) {
        command_pipeline_put(call->command, call->id, call->actor, call->name, buffer_view(&text),
                             &expected);
    }
    pipeline_release(pipeline);
    buffer_release(&text);
    return error;
}

/* 200: in force; 202: the change waits for approval. The document that is in force changes
 * nothing, so a change that waits outlasts a request that only states the owner. */
enum error pipeline_put_view(struct api_call *call)
{
    struct policy_result put;
    bool is_waiting;

    if (call->result == NULL) { /* A dry run has its answer. */
        return OK;
    }
    if (policy_result_read(call->result->body, &put) != OK) {
        return ERROR_CORRUPT;
    }
    is_waiting = put.given < put.wanted;
    call->answer = json_pack("{s:o, s:I, s:o}", "name", json_of_text(call->name), "number",
                             (json_int_t)put.number, "revision", json_of_digest(&put.revision));
    if (is_waiting) {
        json_object_set_new(call->answer, "agreed", json_integer((json_int_t)put.given));
        json_object_set_new(call->answer, "wanted", json_integer((json_int_t)put.wanted));
        call->status = 202;
    } else {
        set_etag(call, &put.revision);
    }
    json_object_set_new(call->answer, "state", json_string(is_waiting ? "waiting" : "in force"));
    return OK;
}

/* --- DELETE /pipelines/{pipeline} ------------------------------------------------------------- */

enum error pipeline_delete(struct api_call *call)
{
    command_pipeline_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

/* --- files of settings ------------------------------------------------------------------------ */

static json_t *exported_document(const struct policy_record *policy)
{
    json_t *document = view_document(policy->document, false);

    if (json_is_object(document) && json_object_get(document, "pipeline") == NULL) {
        json_object_set_new(document, "pipeline", json_of_text(policy->name));
    }
    return document;
}

static json_t *pipelines_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct policy_record policy;

    POLICY_FOR_EACH (policy, txn) {
        json_array_append_new(list, exported_document(&policy));
    }
    return list;
}

static json_t *pipeline_find(struct catalog_txn *txn, struct bytes name)
{
    struct policy_record policy;

    return policy_find(txn, name, &policy) == OK ? exported_document(&policy) : NULL;
}

static void pipeline_conceal(struct catalog_txn *txn, struct bytes name, json_t *object)
{
    json_t *stored = pipeline_body_stored(txn, name);

    gate_urls_hide(object, stored);
    json_decref(stored);
}

const struct setting_handler pipeline_handler = {
    &form_kinds[KIND_PIPELINE],  pipelines_export,        pipeline_put,
    .conceal = pipeline_conceal, .owned = OWNED_PIPELINE, .find = pipeline_find};
