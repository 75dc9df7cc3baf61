#include "node/api/exports/signing_keys.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/handler/cluster_key.h"
#include "promotion/evidence/signature.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/access/known_keys.h"
#include "store/catalog/level.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* --- this cluster's key ----------------------------------------------------------------------- */

static json_t *key_json(struct bytes public_key)
{
    char hex[2 * SIGNATURE_KEY_SIZE + 1];
    struct buffer pem;
    json_t *object;

    buffer_init(&pem, 256);
    signature_key_pem(public_key, &pem);
    hex_format(public_key, hex);
    object = json_pack("{s:s, s:o}", "key", hex, "pem", json_of_text(buffer_view(&pem)));
    buffer_release(&pem);
    return object;
}

static enum error own_keys_view(struct api_call *call)
{
    struct bytes next = signing_key_next(call->txn);
    struct former_signing_key former;
    struct signing_key key;
    json_t *list;
    enum error error = signing_key_find(call->txn, &key);

    if (error != OK) {
        return error;
    }
    list = json_array();
    FORMER_SIGNING_KEY_FOR_EACH (former, call->txn) {
        json_t *object = key_json(former.public_key);

        json_object_set_new(object, "replaced", stamp_json(call->txn, former.replaced_ms));
        json_array_append_new(list, object);
    }
    call->answer = key_json(key.public_key);
    json_object_set_new(call->answer, "cluster", json_string(call->worker->self->cluster));
    json_object_set_new(call->answer, "former", list);
    if (next.size > 0) {
        json_object_set_new(call->answer, "next", key_json(next));
    }
    return OK;
}

bool signing_key_need(struct api_call *call, struct signing_key *out)
{
    if (signing_key_find(call->txn, out) == OK) {
        return true;
    }
    key_command(call->command, call->actor, command_signing_key_put);
    call->starts_again = true;
    return false;
}

/* A change, because the first request creates the key. */
static enum error own_key_get(struct api_call *call)
{
    struct signing_key key;

    return signing_key_need(call, &key) ? own_keys_view(call) : OK;
}

/* The first key is created if needed, so that the steps of a rotation work on every cluster. */
static enum error propose_key(struct api_call *call, key_encoder encode)
{
    struct signing_key key;

    if (signing_key_need(call, &key)) {
        key_command(call->command, call->actor, encode);
    }
    return OK;
}

static enum error next_post(struct api_call *call)
{
    return propose_key(call, command_signing_key_prepare);
}

static enum error own_key_post(struct api_call *call)
{
    return propose_key(call, command_signing_key_rotate);
}

static enum error former_delete(struct api_call *call)
{
    command_signing_key_forget(call->command, call->id, call->actor);
    return OK;
}

static enum error receipts_view(struct api_call *call)
{
    call->answer =
        json_pack("{s:I}", "outdated", (json_int_t)stage_receipts_count_outdated(call->txn));
    return OK;
}

/* --- keys of other clusters ------------------------------------------------------------------- */

static json_t *known_key_json(const struct known_key *key)
{
    char hex[2 * KNOWN_KEY_SIZE + 1];

    hex_format(key->key, hex);
    return json_pack("{s:o, s:s}", "name", json_of_text(key->name), "key", hex);
}

static enum error signing_keys_view(struct api_call *call)
{
    json_t *keys = json_array();
    struct known_key key;

    KNOWN_KEY_FOR_EACH (key, call->txn) {
        json_t *object = known_key_json(&key);

        json_object_set_new(object, "added", stamp_json(call->txn, key.time_ms));
        json_object_set_new(object, "by", json_of_text(key.actor));
        json_array_append_new(keys, object);
    }
    call->answer = json_pack("{s:o}", "keys", keys);
    return OK;
}

static json_t *signing_keys_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct known_key key;

    KNOWN_KEY_FOR_EACH (key, txn) {
        json_array_append_new(list, known_key_json(&key));
    }
    return list;
}

/* The author of a file sees a changed key in the difference. */
static enum error write_key(struct api_call *call, struct bytes key)
{
    bool replaces = call->exchange == NULL ||
                    bytes_equal_string(api_query(call, "replace"), "true");
    enum error error = replaces ? OK : known_key_check_free(call->txn, call->name, key, call->why);

    if (error == OK && (replaces || catalog_level(call->txn) < LEVEL_12)) {
        command_known_key_put(call->command, call->id, call->actor, call->name, key);
    } else if (error == OK) {
        command_known_key_create(call->command, call->id, call->actor, call->name, key);
    }
    return error;
}

static enum error signing_key_put(struct api_call *call)
{
    static const char place[] = "the key";
    struct bytes text = BYTES_NONE;
    uint8_t key[KNOWN_KEY_SIZE];
    enum error error = setting_check_call(KIND_SIGNING_KEY, call, place);

    error = error != OK ? error : json_body_check_name(call->body, place, call->name, call->why);
    error = error != OK ? error : document_text(call->body, place, "key", &text, call->why);
    if (error != OK) {
        return error;
    }
    if (!pipeline_name_is_valid(call->name)) {
        return fail(call->why, ERROR_INVALID,
                    "%s: the cluster's name may contain only " PIPELINE_NAME_CHARACTERS, place);
    }
    if (!hex_parse(text, key, KNOWN_KEY_SIZE)) {
        return fail(call->why, ERROR_INVALID,
                    "%s: key must be an Ed25519 public key of 64 hex digits", place);
    }
    return write_key(call, bytes_of(key, sizeof key));
}

static enum error signing_key_delete(struct api_call *call)
{
    command_known_key_put(call->command, call->id, call->actor, call->name, BYTES_NONE);
    return OK;
}

const struct setting_handler signing_key_handler = {
    &form_kinds[KIND_SIGNING_KEY], signing_keys_export, signing_key_put, signing_key_delete};

const struct route routes_signing_keys[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/signing-key", ACCESS_LOGIN, .change = own_key_get,
              .reads_first = true),
    API_ROUTE(HTTP_POST_, "/api/v1/signing-key", ACCESS_ADMIN, .change = own_key_post,
              .reads_first = true, .view = own_keys_view),
    API_ROUTE(HTTP_POST_, "/api/v1/signing-key/next", ACCESS_ADMIN, .change = next_post,
              .reads_first = true, .view = own_keys_view),
    API_ROUTE(HTTP_DELETE_, "/api/v1/signing-key/former", ACCESS_ADMIN, .change = former_delete),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/signing-key/receipts", ACCESS_ADMIN,
              .view = receipts_view, .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/signing-keys", ACCESS_LOGIN,
              .view = signing_keys_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/signing-keys/{cluster}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .reads_first = true, .change = signing_key_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/signing-keys/{cluster}", ACCESS_ADMIN,
              .change = signing_key_delete),
    {},
};
