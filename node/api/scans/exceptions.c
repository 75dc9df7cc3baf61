#include "node/api/scans/exceptions.h"

#include "base/json.h"
#include "base/text/document.h"
#include "base/text/instant.h"
#include "base/text/letters.h"
#include "node/access/owner_rights.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/pattern_matches.h"
#include "node/api/readable.h"
#include "node/api/scans/exception_reach.h"
#include "node/api/setting.h"
#include "node/api/standing.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/key_limits.h"
#include "promotion/changes/exception_commands.h"
#include "promotion/changes/vote.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/changes/exception_records.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

#define PLACE "the exception"

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *named_settings(const struct exception_record *exception)
{
    json_t *object = exception_settings_json(exception);

    json_object_set_new(object, "name", json_of_text(exception->name));
    return object;
}

static json_t *exception_json(const struct api_call *call, const struct exception_record *exception)
{
    static const char *const states[] = {[EXCEPTION_ACTIVE] = "active",
                                         [EXCEPTION_EXPIRING] = "expiring",
                                         [EXCEPTION_EXPIRED] = "expired"};
    json_t *object = named_settings(exception);

    json_object_update_new(
        object, json_pack("{s:o, s:o, s:s}", "author", json_of_text(exception->author), "changed",
                          stamp_json(call->txn, exception->time_ms), "state",
                          states[exception_state_at(exception, agreed_time_ms(call->worker))]));
    return owned_show(call->txn, OWNED_EXCEPTION, exception->name, object);
}

static json_t *exceptions_export(struct catalog_txn *txn)
{
    struct exception_record exception;
    json_t *list = json_array();

    EXCEPTION_FOR_EACH (exception, txn) {
        json_array_append_new(list, named_settings(&exception));
    }
    return list;
}

static json_t *exception_find(struct catalog_txn *txn, struct bytes name)
{
    struct exception_record exception;

    return catalog_exception(txn, name, &exception) == OK ? named_settings(&exception) : NULL;
}

void exception_describe_pending(struct catalog_txn *txn, struct bytes body, json_t *object)
{
    struct outcome outcome = {.error = OK};
    struct exception_record before, after;

    if (!exception_put_read(body, &after, &outcome)) {
        return;
    }
    if (catalog_exception(txn, after.name, &before) == OK) {
        json_object_set_new(object, "before", named_settings(&before));
    }
    json_object_set_new(object, "after", named_settings(&after));
}

/* As for a pipeline's other pending changes, its voters and the cluster's auditors may see them.
 * known: the earlier answers, by pipeline. */
static bool may_see_votes(struct api_call *call, const json_t *name, json_t *known)
{
    const char *key = json_string_value(name);
    struct pipeline *pipeline = NULL;

    if (json_object_get(known, key) == NULL) {
        bool may = exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE) ||
                   (policy_load(call->txn, json_bytes(name), &pipeline, NULL) == OK &&
                    pipeline->changes.min > 0 &&
                    exchange_key_allows(call->exchange, call->txn, ACTION_APPROVE, BYTES_NONE) &&
                    approvers_include(call->txn, &pipeline->changes, call->actor));

        pipeline_release(pipeline);
        json_object_set_new(known, key, json_boolean(may));
    }
    return json_is_true(json_object_get(known, key));
}

/* The new and changed exceptions that wait for a vote. */
static json_t *list_pending(struct api_call *call)
{
    json_t *list = json_array(), *known = json_object();
    struct waiting_change pending;
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    PENDING_CHANGE_FOR_EACH (pending, call->txn, BYTES_NONE, agreed_time_ms(call->worker)) {
        struct outcome outcome = {.error = OK};
        struct exception_record exception;
        json_t *pipelines, *object;
        bool is_of_team;

        if (pending.kind != COMMAND_EXCEPTION_PUT ||
            !exception_put_read(pending.body, &exception, &outcome)) {
            continue;
        }
        pipelines = pending_change_pipelines(&pending);
        is_of_team = pending.change.is_delegated && owner_may_read(&view, pending.change.owner);
        for (size_t i = json_array_size(pipelines); !is_of_team && i-- > 0;) {
            if (!may_see_votes(call, json_array_get(pipelines, i), known)) {
                json_array_remove(pipelines, i);
            }
        }
        if (json_array_size(pipelines) > 0) {
            object = named_settings(&exception);
            json_object_set_new(object, "author", json_of_text(pending.change.author));
            json_object_set(object, "pipelines", pipelines);
            json_object_set_new(object, "revision", json_of_digest(&pending.change.revision));
            json_array_append_new(list, object);
        }
        json_decref(pipelines);
    }
    json_decref(known);
    return list;
}

static enum error exception_list(struct api_call *call)
{
    struct exception_record exception;
    json_t *list = json_array();
    struct settings_viewer viewer;
    struct owner_reader reader;

    settings_viewer_init(&viewer, call->exchange, call->txn);
    owned_open_reader(call, &reader);
    EXCEPTION_FOR_EACH (exception, call->txn) {
        if (owner_reader_sees(&reader, OWNED_EXCEPTION, exception.name) ||
            setting_is_visible(&viewer, ACTION_PULL, exception.repositories)) {
            json_t *item = exception_json(call, &exception);

            json_object_set_new(
                item, "standing",
                standing_in_json(call->exchange, call->txn, exception.repositories));
            json_array_append_new(list, item);
        }
    }
    owner_reader_close(&reader);
    call->answer = json_pack("{s:o, s:o, s:b}", "exceptions", list, "pending", list_pending(call),
                             "is_complete", !viewer.is_cut);
    return OK;
}

static enum error exception_show(struct api_call *call)
{
    struct exception_record exception;

    if (catalog_exception(call->txn, call->name, &exception) != OK ||
        !owned_is_readable(call->exchange, call->txn, OWNED_EXCEPTION, call->name)) {
        return api_not_found(call, "exception", "exception");
    }
    call->answer = exception_json(call, &exception);
    return OK;
}

/* --- changing --------------------------------------------------------------------------------- */

struct put_body {
    struct exception_record record;
    char id[EXCEPTION_TEXT_MAX + 2]; /* One byte too many fits, so that the check refuses it. */
};

static enum error body_read(struct bytes name, const json_t *body, struct put_body *out,
                            struct reason *why)
{
    struct exception_record *record = &out->record;
    struct bytes id = BYTES_LITERAL(""), until = BYTES_LITERAL("");
    enum error error = setting_check_members(KIND_EXCEPTION, body, PLACE, why);

    *record = (struct exception_record){.name = name, .package = BYTES_LITERAL("")};
    error = error != OK ? error : json_body_check_name(body, PLACE, name, why);
    error = error != OK ? error : document_text(body, PLACE, "vulnerability", &id, why);
    error = error != OK ? error
                        : document_text(body, PLACE, "repositories", &record->repositories, why);
    error = error != OK ? error : document_text(body, PLACE, "package", &record->package, why);
    error = error != OK ? error : document_text(body, PLACE, "reason", &record->reason, why);
    error = error != OK ? error : document_text(body, PLACE, "until", &until, why);
    if (error != OK) {
        return error;
    }
    /* An empty variable in a script must not widen the exception to all packages. */
    if (record->package.size == 0 && json_is_string(json_object_get(body, "package"))) {
        return fail(why, ERROR_INVALID, "package is empty: omit it to accept any package");
    }
    snprintf(out->id, sizeof out->id, BYTES_FMT, BYTES_ARG(id));
    letters_to_capitals(out->id);
    record->vulnerability = bytes_of_string(out->id);
    /* A duration yields 0 here, which is refused: each apply of a file would extend it. */
    if (instant_parse(until, 0, &record->until_ms, why) != OK) {
        record->until_ms = 0;
    }
    return exception_check(record, why);
}

enum error exception_lint(const json_t *object, struct reason *why)
{
    struct put_body body;

    return body_read(json_member_bytes(object, "name"), object, &body, why);
}

static enum error exception_put(struct api_call *call)
{
    struct put_body body;
    enum error error = body_read(call->name, call->body, &body, call->why);

    error = error != OK ? error : exception_level_check(call->txn, &body.record, call->why);
    if (error == OK) {
        command_exception_put(call->command, call->id, call->actor, &body.record);
    }
    return error;
}

void exception_note_expiry(const json_t *object, uint64_t now_ms, json_t *notes)
{
    struct put_body body;
    struct reason why;

    if (body_read(json_member_bytes(object, "name"), object, &body, &why) == OK &&
        exception_state_at(&body.record, now_ms) == EXCEPTION_EXPIRED) {
        json_array_append_new(
            notes,
            json_pack("{s:o, s:n, s:b, s:o}", "pattern", json_of_text(body.record.repositories),
                      "matches", "warning", true, "message",
                      json_sprintf("the exception " BYTES_FMT " has already expired, so it "
                                   "has no effect",
                                   BYTES_ARG(body.record.name))));
    }
}

/* A prefix, a hyphen, and a digit after it. Only a GHSA id may have no digit. */
static bool has_usual_form(const char *id)
{
    const char *hyphen = strchr(id, '-');

    return hyphen != NULL && hyphen > id &&
           (strpbrk(hyphen, "0123456789") != NULL ||
            (bytes_starts_with(bytes_of_string(id), BYTES_LITERAL("GHSA-")) &&
             strlen(id) == strlen("GHSA-XXXX-XXXX-XXXX")));
}

void exception_note_id(const json_t *object, struct bytes name, json_t *notes)
{
    struct put_body body;
    struct reason why;

    if (body_read(name, object, &body, &why) == OK && !has_usual_form(body.id)) {
        json_array_append_new(
            notes,
            json_pack("{s:o, s:n, s:b, s:o}", "pattern", json_of_text(body.record.repositories),
                      "matches", "warning", true, "message",
                      json_sprintf("%s does not look like a vulnerability ID such as "
                                   "CVE-2026-1111, so the exception may match no finding: use the "
                                   "ID that your scanner reports",
                                   body.id)));
    }
}

/* Only files may bring a new expiry time that has passed: in a request, it is a mistake. */
static enum error check_new_time(const struct api_call *call)
{
    struct exception_record stored;
    struct put_body body;
    enum error error = body_read(call->name, call->body, &body, call->why);

    if (error != OK || (catalog_exception(call->txn, call->name, &stored) == OK &&
                        stored.until_ms == body.record.until_ms)) {
        return error;
    }
    return exception_time_check(&body.record, agreed_time_ms(call->worker), call->why);
}

/* The warning is a header, so that dry runs and changes that wait for a vote have it too. */
static enum error put_and_warn(struct api_call *call)
{
    enum error error = check_new_time(call);
    json_t *gated, *notes;

    error = error != OK ? error : exception_put(call);
    if (error != OK) {
        return error;
    }
    gated = exception_gated_patterns(call->txn, NULL);
    exception_gated_keep_own(call, gated);
    notes = json_array();
    exception_note_reach(gated, json_member_bytes(call->body, "repositories"), notes);
    exception_note_id(call->body, call->name, notes);
    pattern_notes_set_headers(call->exchange, notes);
    json_decref(notes);
    json_decref(gated);
    return OK;
}

static enum error exception_delete(struct api_call *call)
{
    command_exception_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

const struct setting_handler exception_handler = {
    &form_kinds[KIND_EXCEPTION], exceptions_export,     exception_put, exception_delete,
    .owned = OWNED_EXCEPTION,    .find = exception_find};

const struct route routes_exceptions[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/exceptions", ACCESS_LOGIN, .view = exception_list,
              .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/exceptions/{exception}", ACCESS_LOGIN, .view = exception_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/exceptions/{exception}", ACCESS_OWNER, .body = API_BODY_JSON,
              .setting = &exception_handler, .reads_first = true, .change = put_and_warn,
              .view = exception_show),
    API_ROUTE(HTTP_DELETE_, "/api/v1/exceptions/{exception}", ACCESS_OWNER,
              .owned = &exception_handler, .change = exception_delete),
    {},
};
