#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/mirrors/followed.h"
#include "node/api/operation.h"
#include "node/api/promotion/receipt_scans.h"
#include "node/api/promotion/visible.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/handler/envelope.h"
#include "node/scans/blob_load.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signing_key.h"
#include "promotion/reports/scan_report.h"
#include "promotion/views/view.h"
#include "store/catalog/scans/scan_blob.h"

/* GET /promotions/{id}/receipt: the effects and reasons of a committed promotion, as an in-toto
 * statement in a DSSE envelope, signed with the cluster's key (which the first receipt creates).
 * The statement only depends on the record, so that every node signs the same bytes at any time;
 * Ed25519 signatures of equal bytes are equal. */

#define PREDICATE_TYPE "urn:caisson:promotion:v1"
/* Bytes of scan evidence. Clusters that follow this one take receipts up to RECEIPT_SIZE_MAX. */
constexpr size_t SCANS_MAX = 96 * 1024;

static json_t *subject_of(struct bytes name, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return json_pack("{s:o, s:{s:s}}", "name", json_of_text(name), "digest",
                     digest_algorithm_name(digest->algorithm), strchr(text, ':') + 1);
}

/* A statement needs a subject. A withdrawn image must not be one, because verifiers would take the
 * receipt as proof that it was promoted. */
static json_t *subjects_of(const struct promotion *promotion)
{
    json_t *subjects = json_array();

    for (size_t i = 0; i < promotion->n_items; i++) {
        json_array_append_new(subjects,
                              subject_of(promotion->items[i].target, &promotion->items[i].root));
    }
    if (promotion->n_items == 0) {
        json_array_append_new(subjects, subject_of(BYTES_LITERAL("plan"), &promotion->plan_hash));
    }
    return subjects;
}

static json_t *statement_of(const struct api_call *call, const struct promotion *promotion)
{
    json_t *record = view_promotion(call->txn, promotion, NULL);
    json_t *scans = kept_scans_load(call->txn, promotion->id);

    kept_scans_show(scans, NULL, SCANS_MAX, record);
    json_decref(scans);
    json_object_set_new(record, "cluster", json_string(call->worker->self->cluster));
    return json_pack("{s:s, s:o, s:s, s:o}", "_type", "https://in-toto.io/Statement/v1", "subject",
                     subjects_of(promotion), "predicateType", PREDICATE_TYPE, "predicate", record);
}

/* Does the promotion have a receipt that the caller may see? */
static enum error check_promotion(struct api_call *call, const struct promotion *promotion)
{
    if (!promotion_is_visible(call->exchange, call->txn, promotion)) {
        return fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
    }
    if (!promotion_is_all_visible(call->exchange, call->txn, promotion)) {
        return fail(
            call->why, ERROR_DENIED,
            "the receipt lists all images of promotion %.*s, and you may not see some of them",
            BYTES_ARG(call->name));
    }
    if (promotion->state != PROMOTION_COMMITTED) {
        return fail(call->why, ERROR_CONFLICT,
                    "promotion %.*s is %s: only what was committed has a receipt",
                    BYTES_ARG(call->name), promotion_state_name(promotion->state));
    }
    return OK;
}

/* Only a caller who gets a receipt makes the key. */
enum error receipt_make_key(struct api_call *call)
{
    struct promotion promotion;
    struct signing_key key;
    enum error error;

    if (signing_key_find(call->txn, &key) == OK ||
        promotion_load(call->txn, call->name, &promotion) != OK) {
        return OK;
    }
    error = check_promotion(call, &promotion);
    if (error == OK) {
        key_command(call->command, call->actor, command_signing_key_put);
    }
    promotion_destroy(&promotion);
    return error;
}

enum error receipt_get(struct api_call *call)
{
    struct promotion promotion;
    struct signing_key key;
    enum error error;

    if (promotion_load(call->txn, call->name, &promotion) != OK) {
        return followed_receipt_get(call);
    }
    error = check_promotion(call, &promotion);
    error = error != OK ? error : signing_key_find(call->txn, &key);
    if (error == OK) {
        call->answer = envelope_sign(statement_of(call, &promotion), &key);
        error = call->answer != NULL ? OK : ERROR_TOO_LARGE;
    }
    promotion_destroy(&promotion);
    return error;
}

/* --- the scan evidence ------------------------------------------------------------------------ */

/* The caller owns *out, which is NULL if no gate judged a scan. */
static enum error load_scans(struct api_call *call, json_t **out)
{
    struct promotion promotion;
    enum error error;

    *out = NULL;
    if (promotion_load(call->txn, call->name, &promotion) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
    }
    error = check_promotion(call, &promotion);
    if (error == OK) {
        *out = kept_scans_load(call->txn, promotion.id);
    }
    promotion_destroy(&promotion);
    return error;
}

enum error receipt_scans_get(struct api_call *call)
{
    enum error error = load_scans(call, &call->answer);

    if (error == OK && call->answer == NULL) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "promotion %.*s has no scan evidence: no vulnerabilities gate evaluated it, or "
                    "it was committed below feature level 8",
                    BYTES_ARG(call->name));
    }
    return error;
}

static void findings_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct api_call *call = load->data;
    struct receipt_findings *state = call->state;

    state->is_loaded = true;
    state->error = error;
    if (error == OK) {
        call->content_type = "application/json";
        buffer_init(&call->content, SCAN_REPORT_MAX);
        buffer_append(&call->content, content);
    }
    api_resume_view(call);
}

static void load_findings(struct api_call *call)
{
    struct receipt_findings *state = call->state;

    state->load.data = call;
    scan_blob_load(call->worker, &state->load, &state->digest, findings_loaded_cb);
}

static enum error fail_unloaded(struct api_call *call, const struct digest *digest)
{
    if (!scan_blob_is_lost(call->txn, digest)) {
        return fail(call->why, ERROR_UNAVAILABLE,
                    "no node can provide these findings now; try again");
    }
    return fail(call->why, ERROR_NOT_FOUND,
                "these findings are lost: no node has a good copy. `caisson scan run IMAGE` "
                "restores them if the scanner still finds the same; otherwise an administrator can "
                "run `caisson backup repair PLACE`");
}

enum error receipt_findings_get(struct api_call *call)
{
    struct receipt_findings *state = call->state;
    enum error error;
    json_t *scans;

    if (state->is_loaded) {
        return state->error == OK ? OK : fail_unloaded(call, &state->digest);
    }
    error = load_scans(call, &scans);
    if (error == OK && (digest_parse(api_query(call, "digest"), &state->digest) != OK ||
                        !kept_scans_name(scans, &state->digest))) {
        error = fail(call->why, ERROR_NOT_FOUND,
                     "promotion %.*s keeps no findings with this digest: see `caisson promotion "
                     "receipt ID --scans`",
                     BYTES_ARG(call->name));
    }
    json_decref(scans);
    call->wait = error == OK ? load_findings : NULL;
    return error;
}
