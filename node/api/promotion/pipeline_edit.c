#include "node/api/promotion/pipeline_edit.h"

#include "base/digest.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/access/owner_rights.h"
#include "node/api/forms/pipeline_yaml.h"
#include "node/api/forms/sentence_line.h"
#include "node/api/lint.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/promotion/excerpts.h"
#include "node/api/promotion/pipeline_body.h"
#include "node/api/promotion/pipeline_trial.h"
#include "node/api/promotion/promotion.h"
#include "node/api/setting.h"
#include "node/api/setting_patterns.h"
#include "node/core/log_time.h"
#include "node/core/yaml_tree.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "promotion/changes/lead_pipeline.h"
#include "promotion/changes/policy_put.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/views/gate_urls.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"

/* YAML is longer than the stored form, because it has indentation and comments. */
constexpr size_t REQUEST_SIZE_MAX = (size_t)PIPELINE_SIZE_MAX * 4;

/* --- reading ---------------------------------------------------------------------------------- */

/* Stands for everything that saving a text would replace: the document, the owner, and the document
 * that waits for a vote. */
static json_t *base_json(const struct api_call *call, const struct policy_record *policy)
{
    char stored[DIGEST_TEXT_MAX], waiting[DIGEST_TEXT_MAX] = "";
    struct policy_change change;
    struct digest base;
    json_t *all;

    digest_format(&policy->revision, stored);
    if (policy_change_find(call->txn, policy->name, agreed_time_ms(call->worker), &change) == OK) {
        digest_format(&change.revision, waiting);
    }
    all = json_sprintf("%s %s " BYTES_FMT, stored, waiting,
                       BYTES_ARG(catalog_owner(call->txn, OWNED_PIPELINE, policy->name)));
    digest_of(DIGEST_SHA256, json_bytes(all), &base);
    json_decref(all);
    return json_of_digest(&base);
}

static bool may_change(const struct api_call *call, struct bytes owner)
{
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    return owner_may_change(&view, owner);
}

bool pipeline_edit_may_create(const struct api_call *call)
{
    return may_change(call, BYTES_NONE);
}

static bool is_open_to_leads(const struct api_call *call, struct bytes name)
{
    struct pipeline *pipeline = NULL;
    bool is_open = policy_load(call->txn, name, &pipeline, NULL) == OK &&
                   lead_pipeline_takes_proposals(pipeline);

    pipeline_release(pipeline);
    return is_open;
}

void pipeline_edit_describe(const struct api_call *call, const struct policy_record *policy,
                            json_t *entry)
{
    struct bytes owner = catalog_owner(call->txn, OWNED_PIPELINE, policy->name);
    bool has_right = may_change(call, owner);
    bool may = has_right && (may_change(call, BYTES_NONE) || is_open_to_leads(call, policy->name));

    json_object_update_new(
        entry,
        json_pack("{s:o, s:o, s:b, s:s*}", "yaml",
                  pipeline_yaml_write(policy->name, json_object_get(entry, "document"), owner),
                  "base", base_json(call, policy), "may_change", may, "why_not",
                  has_right && !may ? "a lead's change needs a vote, and this pipeline has none: "
                                      "ask an administrator to add \"changes\" to it"
                                    : NULL));
}

/* --- the request ------------------------------------------------------------------------------ */

/* Once the text is read, call->body and call->name are those of a PUT of its document. */
struct editing {
    struct excerpts_state excerpts; /* First, for pipeline_trial(). */
    json_t *request;
    struct yaml_tree tree; /* The parsed text, for its lines. */
};

static void editing_release(void *state)
{
    struct editing *editing = state;

    json_decref(editing->request);
    yaml_tree_release(&editing->tree);
}

static size_t line_of(const struct editing *editing, const char *sentence)
{
    const struct yaml_node *all = editing->tree.root;

    return sentence_line(all != NULL && all->items != NULL ? all->items->value : NULL, sentence);
}

static enum error read_request(struct api_call *call)
{
    static const char *const members[] = {"yaml", "name", "base", NULL};
    static const char place[] = "the request";
    struct editing *editing = call->state;
    enum error error = api_check_members(call, place, members);
    struct bytes text;

    for (size_t i = 0; members[i] != NULL && error == OK; i++) {
        error = document_text(call->body, place, members[i], &text, call->why);
    }
    if (error != OK) {
        return error;
    }
    if (json_member_string(call->body, "yaml") == NULL) {
        return fail(call->why, ERROR_INVALID, "the request needs yaml, the text of the pipeline");
    }
    editing->request = call->body;
    text = json_member_bytes(editing->request, "yaml");
    if (yaml_tree_read_all(text, &editing->tree, &(struct reason){}) != OK) {
        editing->tree.root = NULL;
    }
    error = pipeline_yaml_read(text, &call->body, call->why);
    call->name = json_member_bytes(call->body, "pipeline");
    return error != OK ? error : pipeline_check_name(call);
}

/* stored: NULL if the pipeline does not exist. */
static enum error check_base(struct api_call *call, const struct policy_record *stored)
{
    const json_t *request = ((struct editing *)call->state)->request;
    const json_t *base = json_object_get(request, "base");
    json_t *current = stored != NULL ? base_json(call, stored) : NULL;
    bool is_same = json_is_string(base) ? json_equal(base, current) : stored == NULL;

    json_decref(current);
    if (is_same) {
        return OK;
    }
    if (!json_is_string(base)) {
        return fail(call->why, ERROR_CONFLICT,
                    "a pipeline with the name " BYTES_FMT " exists already: choose another name, "
                    "or edit that pipeline",
                    BYTES_ARG(call->name));
    }
    return fail(call->why, ERROR_CONFLICT,
                "this pipeline was changed in the meantime, or a proposal for it was: review that "
                "before you save");
}

static enum error check_request(struct api_call *call, const struct policy_record *stored)
{
    struct bytes edited = json_member_bytes(((struct editing *)call->state)->request, "name");
    enum error error;

    if (edited.size > 0 && !bytes_equal(edited, call->name)) {
        return fail(call->why, ERROR_INVALID,
                    "the name must stay " BYTES_FMT ", because a pipeline cannot be renamed",
                    BYTES_ARG(bytes_slice(edited, 0, PIPELINE_NAME_MAX)));
    }
    error = owned_check_put(call, &pipeline_handler);
    return error != OK ? error : check_base(call, stored);
}

/* --- findings --------------------------------------------------------------------------------- */

/* Appends a sentence for each pattern that is allowed, but probably matches nothing. */
static enum error check_patterns(struct api_call *call, json_t *sentences)
{
    json_t *stored = pipeline_handler.find(call->txn, call->name), *seen = json_object(), *problem;
    enum error error = setting_patterns_check(&(struct pattern_scope){.txn = call->txn},
                                              "pipelines", call->body, stored, seen, call->why);
    const char *pattern;

    json_object_foreach(seen, pattern, problem)
    {
        if (json_is_string(problem)) {
            json_array_append(sentences, problem);
        }
    }
    json_decref(seen);
    json_decref(stored);
    return error;
}

/* The owner that the pipeline would have. Appends a sentence if the text does not show it. */
static struct bytes find_owner(const struct api_call *call, json_t *sentences)
{
    struct bytes stored = catalog_owner(call->txn, OWNED_PIPELINE, call->name);

    if (json_member_string(call->body, "owner") != NULL) {
        return json_member_bytes(call->body, "owner");
    }
    if (stored.size > 0) {
        json_array_append_new(sentences, json_sprintf("the owner stays " BYTES_FMT
                                                      ": to remove it, write owner: \"\"",
                                                      BYTES_ARG(stored)));
    }
    return stored;
}

static json_t *findings_json(const struct editing *editing, const json_t *sentences)
{
    json_t *findings = json_array(), *sentence;
    size_t i;

    json_array_foreach(sentences, i, sentence)
    {
        size_t line = line_of(editing, json_string_value(sentence));

        json_array_append_new(findings,
                              json_pack("{s:O, s:o*}", "message", sentence, "line",
                                        line > 0 ? json_integer((json_int_t)line) : NULL));
    }
    return findings;
}

/* A new list, with a sentence if the document would end another one that waits for a vote. */
static json_t *warnings_json(const struct api_call *call, const struct policy_record *stored,
                             const struct pipeline *pipeline)
{
    struct policy_change change;

    if (stored == NULL || digest_equal(&stored->revision, &pipeline->revision) ||
        policy_change_find(call->txn, call->name, agreed_time_ms(call->worker), &change) != OK ||
        digest_equal(&change.revision, &pipeline->revision)) {
        return json_array();
    }
    return json_pack("[o]", json_sprintf("this replaces the change that " BYTES_FMT
                                         " proposed, and its approvals are lost",
                                         BYTES_ARG(change.author)));
}

/* For a dry run. sentences: the findings so far. */
static void add_preview(struct api_call *call, const struct policy_record *stored,
                        struct pipeline *pipeline, json_t *sentences)
{
    json_t *in_force = pipeline_body_stored(call->txn, call->name);
    json_t *document = json_deep_copy(pipeline->document), *fields;
    struct bytes owner = find_owner(call, sentences);

    gate_urls_hide(document, in_force);
    lint_pipeline_in(&(struct pattern_scope){.txn = call->txn}, call->body, sentences);
    fields = json_pack("{s:O, s:o, s:o, s:o}", "document", document, "yaml",
                       pipeline_yaml_write(call->name, document, owner), "findings",
                       findings_json(call->state, sentences), "warnings",
                       warnings_json(call, stored, pipeline));
    json_object_set_new(fields, "open", pipeline_trial(call, pipeline));
    dry_run_add(call->exchange, fields);
    json_decref(fields);
    json_decref(document);
    json_decref(in_force);
}

/* --- POST /pipelines -------------------------------------------------------------------------- */

/* Another request may come between this step and its command, so `apply` checks again. */
static struct digest expected_revision(const struct api_call *call,
                                       const struct policy_record *stored)
{
    if (stored != NULL) {
        return stored->revision;
    }
    return catalog_level(call->txn) >= LEVEL_12 ? policy_put_expect_none() : (struct digest){};
}

static enum error put_document(struct api_call *call, const struct policy_record *stored,
                               json_t *sentences)
{
    const struct digest expected = expected_revision(call, stored);
    struct pipeline *pipeline = NULL;
    struct buffer text;
    enum error error = pipeline_body_check(call, &text, &pipeline);

    if (error == OK && exchange_is_dry_run(call->exchange)) {
        add_preview(call, stored, pipeline, sentences);
    }
    if (error == OK && call->wait == NULL) {
        command_pipeline_put(call->command, call->id, call->actor, call->name, buffer_view(&text),
                             &expected);
    }
    pipeline_release(pipeline);
    buffer_release(&text);
    return error;
}

static enum error put_text(struct api_call *call)
{
    struct policy_record record;
    const struct policy_record *stored = policy_find(call->txn, call->name, &record) == OK ? &record
                                                                                           : NULL;
    json_t *sentences = json_array();
    enum error error = check_request(call, stored);

    error = error != OK ? error : check_patterns(call, sentences);
    error = error != OK ? error : put_document(call, stored, sentences);
    json_decref(sentences);
    return error;
}

/* Adds the line that call->why is about to the refusal. */
static enum error refuse_at_line(struct api_call *call, enum error error)
{
    size_t line = line_of(call->state, call->why->text);

    if (line > 0) {
        call->detail = json_pack("{s:I}", "line", (json_int_t)line);
    }
    return error;
}

static enum error post_text(struct api_call *call)
{
    const struct editing *editing = call->state;
    enum error error = editing->request == NULL ? read_request(call) : OK;

    error = error != OK ? error : put_text(call);
    return error != OK ? refuse_at_line(call, error) : OK;
}

static enum error post_refused(struct api_call *call, const struct command_result *result)
{
    return refuse_at_line(call, result->error);
}

const struct route routes_pipeline_edit[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/pipelines", ACCESS_OWNER, .body = API_BODY_JSON,
              .body_max = REQUEST_SIZE_MAX, .state_size = sizeof(struct editing),
              .state_release = editing_release, .reads_first = true, .change = post_text,
              .refused = post_refused, .view = pipeline_put_view, .views_votes = true),
    {},
};
