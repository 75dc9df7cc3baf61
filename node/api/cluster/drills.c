/* Stores the results of `caisson drill`. The node that receives a result adds the sender, signs it
 * with the cluster's key and proposes it. The first result also creates the key. */

#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "node/api/exports/signing_keys.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/response.h"
#include "promotion/evidence/signature.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/drill_result.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns the report with the cluster's additions. */
static json_t *record_json(struct catalog_txn *txn, const struct drill_record *record)
{
    char time[CLOCK_TEXT_MAX], key_text[2 * SIGNATURE_SIZE + 1] = "";
    struct bytes signer = signing_key_signer(txn, record->document, record->signature);

    hex_format(signer, key_text);
    clock_format(stamp_time(txn, record->time_ms), time);
    return json_pack("{s:o, s:s, s:I, s:o, s:b, s:b, s:s, s:s}", "id", json_of_text(record->id),
                     "recorded", time, "index", (json_int_t)record->index, "actor",
                     json_of_text(record->actor), "passed", (int)record->is_passed, "proven",
                     (int)drill_is_proven(record), "signature",
                     signer.size > 0 ? "valid" : "invalid", "key", key_text);
}

static json_t *report_of(const struct drill_record *record)
{
    json_t *report = NULL;

    return json_parse(record->document, DRILL_DOCUMENT_MAX, &report, NULL) == OK ? report : NULL;
}

static enum error drills_view(struct api_call *call)
{
    static const char *const keys[] = {"kinds",
                                       "started",
                                       "duration_ms",
                                       "write_gap_ms",
                                       "lost",
                                       "read_gap_ms",
                                       "errors",
                                       "stale",
                                       "nodes",
                                       "not_linearizable",
                                       "zones",
                                       "recovery_point_ms",
                                       "rehearsed_recovery_ms"};
    json_t *drills = json_array();
    struct drill_record record;

    DRILL_FOR_EACH (record, call->txn) {
        json_t *object = record_json(call->txn, &record), *report = report_of(&record);

        for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
            json_object_set(object, keys[i], json_object_get(report, keys[i]));
        }
        json_decref(report);
        json_array_insert_new(drills, 0, object);
    }
    call->answer = json_pack("{s:o}", "drills", drills);
    return OK;
}

/* The name is "latest", an id, or a start that only one id has. */
static enum error find(struct api_call *call, struct drill_record *out)
{
    bool is_latest = bytes_equal_string(call->name, "latest");
    struct drill_record record;
    size_t n = 0;

    DRILL_FOR_EACH (record, call->txn) {
        if (is_latest || bytes_starts_with(record.id, call->name)) {
            *out = record;
            n++;
        }
    }
    if (n > 1 && !is_latest) {
        return fail(call->why, ERROR_INVALID,
                    BYTES_FMT " matches several drills: see `caisson drill list`",
                    BYTES_ARG(call->name));
    }
    return n > 0 ? OK
                 : fail(call->why, ERROR_NOT_FOUND,
                        "there is no such drill; `caisson drill list` lists the stored drills");
}

static enum error drill_view(struct api_call *call)
{
    char signed_text[2 * SIGNATURE_SIZE + 1];
    struct drill_record record = {.index = 0};
    enum error error = find(call, &record);

    if (error != OK) {
        return error;
    }
    hex_format(record.signature, signed_text);
    call->answer = record_json(call->txn, &record);
    json_object_set_new(call->answer, "signed", json_string(signed_text));
    json_object_set_new(call->answer, "document", json_of_text(record.document));
    json_object_set_new(call->answer, "report", report_of(&record));
    return OK;
}

/* --- recording -------------------------------------------------------------------------------- */

/* Write the report with the members that the sender cannot choose. */
static enum error complete(struct api_call *call, const char *id, struct buffer *out)
{
    struct drill_record facts = {.index = 0};
    json_t *report = call->body;
    enum error error = json_is_object(report) ? drill_facts_read(report, &facts, call->why)
                                              : fail(call->why, ERROR_INVALID,
                                                     "the body must be a drill report in JSON");

    if (error != OK) {
        return error;
    }
    json_object_set_new(report, "id", json_string(id));
    json_object_set_new(report, "recorded_by", json_of_text(call->actor));
    json_object_set_new(report, "cluster", json_string(call->worker->self->cluster));
    json_write(out, report);
    return buffer_status(out) == OK
               ? OK
               : fail(call->why, ERROR_TOO_LARGE, "a drill report can have at most %u bytes",
                      DRILL_DOCUMENT_MAX);
}

static enum error drill_post(struct api_call *call)
{
    uint8_t signature[SIGNATURE_SIZE];
    char *id = call->state;
    struct signing_key key;
    struct buffer document;
    enum error error;

    promotion_id_make(agreed_stamp_ms(call->worker), id);
    buffer_init(&document, DRILL_DOCUMENT_MAX);
    error = complete(call, id, &document);
    if (error == OK && signing_key_need(call, &key)) {
        signature_sign(key.private_key.data, buffer_view(&document), signature);
        command_drill_result(call->command, call->id, call->actor, bytes_of_string(id),
                             buffer_view(&document), bytes_of(signature, sizeof signature));
    }
    buffer_release(&document);
    return error;
}

static enum error recorded_view(struct api_call *call)
{
    const char *id = call->state;

    exchange_set_header(call->exchange, "Location", "/api/v1/drills/%s", id);
    call->answer = json_pack("{s:s}", "id", id);
    return OK;
}

const struct route routes_drill[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/drills", ACCESS_LOGIN, .view = drills_view),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/drills/{id}", ACCESS_LOGIN, .view = drill_view),
    API_ROUTE(HTTP_POST_, "/api/v1/drills", ACCESS_ADMIN, .body = API_BODY_JSON,
              .state_size = PROMOTION_ID_SIZE + 1, .change = drill_post, .view = recorded_view,
              .status = 201),
    {},
};
