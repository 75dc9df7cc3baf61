#include "node/api/scans/scanners.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/http/exchange.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/changes/scanner_records.h"
#include "store/catalog/scans/scanners.h"

#define PLACE "the scanner"

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *scanner_json(const struct scanner_record *record)
{
    json_t *object = scanner_settings_json(record);

    json_object_set_new(object, "name", json_of_text(record->name));
    return object;
}

static json_t *scanners_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct scanner_record record;

    SCANNER_FOR_EACH (record, txn) {
        json_array_append_new(list, scanner_json(&record));
    }
    return list;
}

static enum error scanner_list(struct api_call *call)
{
    call->answer = json_pack("{s:o}", "scanners", scanners_export(call->txn));
    return OK;
}

/* Workers read their settings here. */
static enum error scanner_show(struct api_call *call)
{
    struct scanner_record record;

    if (!bytes_equal(call->actor, call->name) &&
        !exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE)) {
        return fail(call->why, ERROR_DENIED,
                    "only administrators, auditors and its own account may see a scanner");
    }
    if (catalog_scanner(call->txn, call->name, &record) != OK) {
        return api_not_found(call, "scanner", "scanner");
    }
    call->answer = scanner_json(&record);
    return OK;
}

/* --- changing --------------------------------------------------------------------------------- */

/* A body, and the memory of its record. */
struct put_body {
    struct scanner_record record;
    struct buffer key, repositories;
};

/* The key is stored in one form, however its lines were broken. */
static enum error take_key(const json_t *body, struct put_body *out, struct reason *why)
{
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct bytes pem = BYTES_NONE;
    enum error error = document_text(body, PLACE, "key", &pem, why);

    if (error != OK || pem.size == 0) {
        return error;
    }
    if (!signature_key_of_pem(pem, key)) {
        return fail(why, ERROR_INVALID, PLACE ": key must be a public Ed25519 key in PEM format");
    }
    signature_key_pem(bytes_of(key, sizeof key), &out->key);
    out->record.key = buffer_view(&out->key);
    return OK;
}

static enum error take_repositories(const json_t *body, struct put_body *out, struct reason *why)
{
    const json_t *list;
    enum error error = document_list(body, PLACE, "repositories", "patterns", &list, why);

    if (error != OK) {
        return error;
    }
    if (list == NULL && out->record.tool != SCANNER_NO_TOOL) {
        pack_array(&out->repositories, 1);
        pack_text(&out->repositories, "**");
    } else {
        pack_array(&out->repositories, json_array_size(list));
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        pack_text(&out->repositories, json_string_value(json_array_get(list, i)));
    }
    out->record.repositories = buffer_view(&out->repositories);
    return OK;
}

static enum error take_values(const json_t *body, struct scanner_record *record, struct reason *why)
{
    size_t tool = 0;
    enum error error = setting_check_members(KIND_SCANNER, body, PLACE, why);

    error = error != OK ? error : json_body_check_name(body, PLACE, record->name, why);
    if (error == OK && json_object_get(body, "tool") != NULL) {
        error =
            document_choice(body, PLACE, "tool", &scanner_tool_names[SCANNER_TRIVY], &tool, why);
        record->tool = (enum scanner_tool)(SCANNER_TRIVY + tool);
        record->database_max_age_ms = SCANNER_DATABASE_AGE_DEFAULT_MS;
    }
    error = error != OK ? error : document_text(body, PLACE, "database", &record->database, why);
    error = error != OK ? error
                        : document_text(body, PLACE, "java_database", &record->java_database, why);
    error = error != OK ? error
                        : document_duration(body, PLACE, "database_max_age",
                                            &record->database_max_age_ms, why);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* Release *out in any case. */
static enum error body_read(struct bytes name, const json_t *body, struct put_body *out,
                            struct reason *why)
{
    enum error error;

    out->record = (struct scanner_record){.name = name};
    buffer_init(&out->key, SCANNER_KEY_MAX);
    buffer_init(&out->repositories, API_BODY_MAX);
    error = take_values(body, &out->record, why);
    error = error != OK ? error : take_repositories(body, out, why);
    error = error != OK ? error : take_key(body, out, why);
    return error != OK ? error : scanner_check(&out->record, why);
}

static void body_release(struct put_body *body)
{
    buffer_release(&body->key);
    buffer_release(&body->repositories);
}

enum error scanner_lint(const json_t *object, struct reason *why)
{
    struct put_body body;
    enum error error = body_read(json_member_bytes(object, "name"), object, &body, why);

    body_release(&body);
    return error;
}

static enum error scanner_put(struct api_call *call)
{
    struct put_body body;
    enum error error = body_read(call->name, call->body, &body, call->why);

    if (error == OK) {
        command_scanner_put(call->command, call->id, call->actor, &body.record);
    }
    body_release(&body);
    return error;
}

static enum error scanner_delete(struct api_call *call)
{
    command_scanner_set(call->command, call->id, call->actor, call->name, false);
    return OK;
}

const struct setting_handler scanner_handler = {&form_kinds[KIND_SCANNER], scanners_export,
                                                scanner_put, scanner_delete,
                                                .has_more = scanner_set_has_more};

const struct route routes_scanners[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/scanners", ACCESS_AUDIT, .view = scanner_list),
    API_ROUTE(HTTP_GET_, "/api/v1/scanners/{account}", ACCESS_LOGIN, .view = scanner_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/scanners/{account}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &scanner_handler, .change = scanner_put, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/scanners/{account}", ACCESS_ADMIN, .change = scanner_delete,
              .has_more = scanner_set_has_more, .waits_for_all = true),
    {},
};
