#include "node/api/promotion/promotion.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "base/text/name.h"
#include "node/access/owner_rights.h"
#include "node/api/content/gc.h"
#include "node/api/forms/pipeline_yaml.h"
#include "node/api/forms/yaml_write.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/api/retention/rule_body.h"
#include "node/api/scans/exception_reach.h"
#include "node/api/scans/exceptions.h"
#include "node/core/log_time.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "promotion/changes/earlier_proposals.h"
#include "promotion/changes/import.h"
#include "promotion/changes/policy_warnings.h"
#include "promotion/changes/retention_vote.h"
#include "promotion/changes/scanner_vote.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/views/gate_urls.h"
#include "promotion/views/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/audit/changes/scanner_records.h"
#include "store/catalog/command.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* New documents and pending changes (promotion/changes/vote.h) that wait for approval: show one,
 * approve it or reject it. */

/* --- GET /pipelines/{pipeline}/change --------------------------------------------------------- */

/* The actor's possible decisions, by the same rules as in the log. */
static json_t *may_json(struct catalog_txn *txn, const struct policy_change *change,
                        const struct people_rule *rule, struct bytes actor)
{
    bool is_asked = rule->min > 0 && approvers_include(txn, rule, actor) &&
                    !catalog_is_robot(txn, actor);
    json_t *may = json_array();
    size_t i;

    for (i = 0; i < change->n_people && !bytes_equal(change->people[i], actor); i++) {
    }
    if (is_asked && i == change->n_people) { /* Approvers cannot agree twice. */
        json_array_append_new(may, json_string("approve"));
    }
    if (is_asked || bytes_equal(actor, change->author)) {
        json_array_append_new(may, json_string("reject"));
    }
    return may;
}

struct showing {
    struct catalog_txn *txn;
    struct bytes actor, name;
    uint64_t now_ms;
    struct pipeline *in_force;
    /* For approvers, and for the cluster's administrators and auditors: warnings, and all pending
     * changes. */
    bool is_whole;
    struct access_view access;
};

static json_t *shown_document(const struct showing *showing, struct bytes text)
{
    json_t *document = view_document(text, true);

    gate_urls_hide(document, showing->in_force->document);
    return document;
}

static json_t *change_json(const struct showing *showing, const struct policy_change *change,
                           struct bytes document)
{
    const struct people_rule *rule = &showing->in_force->changes;
    struct catalog_txn *txn = showing->txn;
    json_t *object = json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:I, s:o, s:o}", "name",
        json_of_text(showing->name), "revision", json_of_digest(&change->revision), "base",
        json_of_digest(&showing->in_force->revision), "author", json_of_text(change->author),
        "time", stamp_json(txn, change->time_ms), "until",
        json_of_time(policy_change_end(txn, change)), "people", policy_change_people(change),
        "agreed", (json_int_t)policy_change_count(txn, change, rule), "wanted",
        (json_int_t)policy_change_quorum(txn, showing->in_force), "may",
        may_json(txn, change, rule, showing->actor), "document", shown_document(showing, document));
    enum replacement replacement =
        showing->is_whole ? change_find_replacement(txn, showing->in_force, change, showing->now_ms)
                          : REPLACES_UNKNOWN;

    if (replacement != REPLACES_UNKNOWN) {
        json_object_set_new(object, "replaces_earlier",
                            json_boolean(replacement == REPLACES_EARLIER));
    }
    return object;
}

static json_t *untagged_settings(struct bytes glob, uint64_t kept_ms)
{
    char time[DURATION_TEXT_MAX] = "forever";

    if (kept_ms > 0) {
        duration_format(kept_ms, time);
    }
    return json_pack("{s:o, s:s}", "repositories",
                     glob.size > 0 ? json_of_text(glob) : json_string("all others"), "untagged",
                     time);
}

/* Set "before" and "after" where there is such a setting. */
static void add_retention(struct catalog_txn *txn, const struct waiting_change *pending,
                          json_t *object)
{
    struct outcome outcome = {.error = OK};
    struct retention_change change;
    struct retention_rule rule;
    uint64_t kept_ms;

    if (!retention_change_read(pending->kind, pending->body, &change, &outcome)) {
        return;
    }
    if (change.is_history) {
        json_object_set_new(object, "before", gc_history_json(catalog_history_lifetimes(txn)));
        json_object_set_new(object, "after",
                            gc_history_json(history_lifetimes_after(txn, &change.history)));
        return;
    }
    if (change.is_rule && catalog_retention_rule(txn, change.name, &rule) == OK) {
        json_object_set_new(object, "before", rule_json(&rule));
    } else if (!change.is_rule && catalog_untagged_lifetime(txn, change.name, &kept_ms)) {
        json_object_set_new(object, "before", untagged_settings(change.name, kept_ms));
    }
    if (!change.is_deletion) {
        json_object_set_new(object, "after",
                            change.is_rule ? rule_json(&change.rule)
                                           : untagged_settings(change.name, change.kept_ms));
    }
}

static json_t *scanner_settings(const struct scanner_record *scanner)
{
    json_t *object = scanner_settings_json(scanner);

    json_object_set_new(object, "name", json_of_text(scanner->name));
    return object;
}

static void add_scanner(struct catalog_txn *txn, const struct waiting_change *pending,
                        json_t *object)
{
    struct outcome outcome = {.error = OK};
    struct scanner_change change;
    struct scanner_record before;

    if (!scanner_change_read(pending->kind, pending->body, &change, &outcome)) {
        return;
    }
    if (catalog_scanner(txn, change.scanner.name, &before) == OK) {
        json_object_set_new(object, "before", scanner_settings(&before));
    }
    if (!change.is_deletion) {
        json_object_set_new(object, "after", scanner_settings(&change.scanner));
    }
}

/* document: BYTES_NONE for the pipeline's deletion. */
static void add_warnings(const struct showing *showing, struct bytes document, json_t *object)
{
    json_t *warnings = showing->is_whole
                           ? policy_warnings_of_document(showing->txn, showing->name, document)
                           : NULL;

    if (warnings != NULL) {
        json_object_set_new(object, "warnings", warnings);
    }
}

static void add_import(const struct showing *showing, const struct waiting_change *pending,
                       json_t *object)
{
    json_t *view = import_view(showing->txn, pending->body, &pending->change.revision);
    const char *source = json_member_string(view, "from");

    if (bytes_starts_with(json_member_bytes(view, "from"), BYTES_LITERAL(IMPORT_STAGING))) {
        json_object_set_new(
            object, "warnings",
            json_pack("[o]", json_sprintf("if this import is rejected or expires, remove its "
                                          "temporary copies with caisson repository delete %s",
                                          source)));
    }
    json_object_set_new(object, "after", view);
}

/* change: from change_json(). */
static json_t *document_yaml(const struct showing *showing, const json_t *change)
{
    return pipeline_yaml_write(showing->name, json_object_get(change, "document"),
                               catalog_owner(showing->txn, OWNED_PIPELINE, showing->name));
}

/* A setting that does not exist has no lines. */
static json_t *setting_yaml(const json_t *setting)
{
    struct buffer text;
    json_t *yaml;

    buffer_init(&text, SIZE_MAX / 8); /* The size of a command is already limited. */
    if (json_object_size(setting) > 0) {
        yaml_write(&text, setting);
    }
    yaml = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return yaml;
}

/* The document stays as it is. */
static json_t *pending_change_json(const struct showing *showing,
                                   const struct waiting_change *pending)
{
    struct policy_record record;
    enum error error = policy_find(showing->txn, showing->name, &record);
    json_t *object;

    CHECK(error == OK);
    object = change_json(showing, &pending->change, record.document);
    json_object_update_new(object,
                           json_pack("{s:o, s:{}, s:{}}", "subject",
                                     json_of_text(pending->change.subject), "before", "after"));
    if (pending->kind == COMMAND_STAGE_IMPORT) {
        add_import(showing, pending, object);
    } else if (pending->kind == COMMAND_PIPELINE_DELETE) {
        json_object_set(object, "before", json_object_get(object, "document"));
        add_warnings(showing, BYTES_NONE, object);
    } else if (pending->kind == COMMAND_EXCEPTION_PUT) {
        exception_describe_pending(showing->txn, pending->body, object);
    } else if (command_is_of_scanner(pending->kind)) {
        add_scanner(showing->txn, pending, object);
    } else {
        add_retention(showing->txn, pending, object);
    }
    json_object_set_new(object, "before_yaml",
                        pending->kind == COMMAND_PIPELINE_DELETE
                            ? document_yaml(showing, object)
                            : setting_yaml(json_object_get(object, "before")));
    json_object_set_new(object, "after_yaml", setting_yaml(json_object_get(object, "after")));
    return object;
}

/* A team sees what its leads have proposed. An administrator's change may also be about others. */
static bool is_shown(const struct showing *showing, const struct waiting_change *pending)
{
    return showing->is_whole || (pending->change.is_delegated &&
                                 owner_may_read(&showing->access, pending->change.owner));
}

/* revision NULL: the first that is shown. NULL if there is none. */
static json_t *find_pending(const struct showing *showing, const struct digest *revision)
{
    struct waiting_change pending;

    PENDING_CHANGE_FOR_EACH (pending, showing->txn, showing->name, showing->now_ms) {
        if ((revision == NULL || digest_equal(revision, &pending.change.revision)) &&
            is_shown(showing, &pending)) {
            return pending_change_json(showing, &pending);
        }
    }
    return NULL;
}

/* revision NULL: the new document or else the first pending change, with the revisions of all that
 * wait. NULL if there is none. */
static json_t *find_change(const struct showing *showing, const struct digest *revision)
{
    struct catalog_txn *txn = showing->txn;
    struct waiting_change pending;
    struct policy_change change;
    bool has_document = policy_change_find(txn, showing->name, showing->now_ms, &change) == OK;
    json_t *object = NULL;

    if (has_document && (revision == NULL || digest_equal(revision, &change.revision))) {
        object = change_json(showing, &change, change.document);
        add_warnings(showing, change.document, object);
        if (showing->is_whole) {
            exception_warn_of_document(txn, showing->in_force, change.document, showing->now_ms,
                                       object);
        }
        json_object_set_new(object, "yaml", document_yaml(showing, object));
    } else {
        object = find_pending(showing, revision);
    }
    if (object != NULL && revision == NULL) {
        json_t *waiting = json_array();

        PENDING_CHANGE_FOR_EACH (pending, txn, showing->name, showing->now_ms) {
            if (is_shown(showing, &pending)) {
                json_array_append_new(waiting, json_of_digest(&pending.change.revision));
            }
        }
        if (has_document) { /* Last, since it may name other people. */
            json_array_append_new(waiting, json_of_digest(&change.revision));
        }
        json_object_set_new(object, "waiting", waiting);
    }
    return object;
}

enum error policy_change_get(struct api_call *call)
{
    struct showing showing = {.txn = call->txn,
                              .actor = call->actor,
                              .name = call->name,
                              .now_ms = agreed_time_ms(call->worker)};
    struct bytes wanted = api_query(call, "revision");
    struct digest revision;

    if (wanted.size > 0 && digest_parse(wanted, &revision) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "revision must identify a pending change, \"sha256:...\"");
    }
    if (api_load_pipeline(call, call->name, &showing.in_force) == OK) {
        const struct people_rule *rule = &showing.in_force->changes;

        exchange_view_access(call->exchange, call->txn, &showing.access);
        showing.is_whole =
            owner_may_read(&showing.access, BYTES_NONE) ||
            (rule->min > 0 && approvers_include(call->txn, rule, call->actor) &&
             exchange_key_allows(call->exchange, call->txn, ACTION_APPROVE, BYTES_NONE));
        call->answer = find_change(&showing, wanted.size > 0 ? &revision : NULL);
    }
    pipeline_release(showing.in_force);
    return call->answer != NULL
               ? OK
               : fail(call->why, ERROR_NOT_FOUND, "no %schange of this pipeline waits for anybody",
                      wanted.size > 0 ? "such " : "");
}

/* --- POST /pipelines/{pipeline}/change -------------------------------------------------------- */

static enum error read_decision(const json_t *body, struct digest *revision, bool *is_approval,
                                struct reason *why)
{
    static const char *const allowed[] = {"decision", "revision", NULL};
    static const char *const decisions[] = {"reject", "approve", NULL};
    size_t choice = 2;
    enum error error = document_check_members(body, "body", allowed, NULL, why);

    if (error == OK) {
        error = document_choice(body, "body", "decision", decisions, &choice, why);
    }
    if (error == OK && choice == 2) {
        error = fail(why, ERROR_INVALID, "decision must be \"approve\" or \"reject\"");
    }
    if (error == OK && digest_parse(json_member_bytes(body, "revision"), revision) != OK) {
        error = fail(why, ERROR_INVALID,
                     "revision must identify the change that you reviewed, \"sha256:...\"");
    }
    *is_approval = choice == 1;
    return error;
}

enum error policy_change_check_name(struct api_call *call)
{
    return pipeline_name_is_valid(call->name)
               ? OK
               : fail(call->why, ERROR_NOT_FOUND, "there is no such pipeline");
}

/* The decision comes first. If it began to delete a scanner, further commands remove the rest.
 * The state is the policy_result of the decision. */
enum error policy_change_post(struct api_call *call)
{
    struct policy_result *decided = call->state;
    struct digest revision;
    struct bytes scanner;
    bool is_approval = false;
    enum error error = read_decision(call->body, &revision, &is_approval, call->why);

    if (error == OK && call->result == NULL) { /* The log's refusal would name the voters. */
        error = pipeline_check_visible(call->exchange, call->txn, call->name, call->why);
    }
    if (error != OK) {
        return error;
    }
    call->has_more = !exchange_is_dry_run(call->exchange);
    if (call->result == NULL) {
        command_pipeline_decide(call->command, call->id, call->actor, call->name, &revision,
                                is_approval);
    } else if (decided->revision.algorithm == 0 &&
               policy_result_read(call->result->body, decided) != OK) {
        return ERROR_CORRUPT;
    } else if (is_approval && scanner_find_half_deleted(call->txn, &scanner)) {
        command_scanner_set(call->command, call->id, call->actor, scanner, false);
    }
    return OK;
}

enum error policy_change_post_view(struct api_call *call)
{
    bool is_approval = bytes_equal_string(json_member_bytes(call->body, "decision"), "approve");
    const struct policy_result decided = *(const struct policy_result *)call->state;
    bool is_waiting = decided.given < decided.wanted;
    bool names_next = decided.pipeline[0] != '\0' &&
                      pipeline_check_visible(call->exchange, call->txn,
                                             bytes_of_string(decided.pipeline), NULL) == OK;

    call->status = is_waiting ? 202 : 200;
    call->answer = json_pack(
        "{s:o, s:I, s:o, s:s, s:I, s:I, s:s*}", "name", json_of_text(call->name), "number",
        (json_int_t)decided.number, "revision", json_of_digest(&decided.revision), "state",
        !is_approval ? "rejected"
        : is_waiting ? "waiting"
                     : "in force",
        "agreed", (json_int_t)decided.given, "wanted", (json_int_t)decided.wanted, "pipeline",
        names_next ? decided.pipeline : NULL);
    return OK;
}
