#include "promotion/record/signing_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/pack.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/apply.h"
#include "promotion/record/receipted.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* TABLE_DRILLS, which also has the results of drills under "r":
 *   "k"       -> [private, public] of the current key
 *   "n"       -> the same of the next key
 *   "t"       -> the stamp of the last rotation
 *   "f" stamp -> the public key that was replaced at that time */

#define CURRENT BYTES_LITERAL("k")
#define NEXT    BYTES_LITERAL("n")
#define ROTATED BYTES_LITERAL("t")
#define FORMER  BYTES_LITERAL("f")

/* --- records ---------------------------------------------------------------------------------- */

static void pair_pack(struct buffer *out, struct bytes private_key, struct bytes public_key)
{
    pack_array(out, 2);
    pack_bin(out, private_key);
    pack_bin(out, public_key);
}

static bool pair_unpack(struct unpacker *in, struct signing_key *out)
{
    unpack_array_of(in, 2);
    out->private_key = unpack_bin(in, SIGNATURE_KEY_SIZE);
    out->public_key = unpack_bin(in, SIGNATURE_KEY_SIZE);
    return unpack_end(in) == OK && out->private_key.size == SIGNATURE_KEY_SIZE &&
           out->public_key.size == SIGNATURE_KEY_SIZE;
}

static enum error pair_find(struct catalog_txn *txn, struct bytes name, struct signing_key *out)
{
    struct unpacker in;
    struct bytes value;
    enum error error = table_get(txn, TABLE_DRILLS, name, &value);

    if (error == OK) {
        unpack_start(&in, value);
        CHECK(pair_unpack(&in, out));
    }
    return error;
}

/* The key may be borrowed from the table. */
static void pair_save(struct catalog_txn *txn, struct bytes name, const struct signing_key *key)
{
    struct buffer value;

    buffer_init(&value, 128);
    pair_pack(&value, key->private_key, key->public_key);
    table_put(txn, TABLE_DRILLS, name, buffer_view(&value));
    buffer_release(&value);
}

enum error signing_key_find(struct catalog_txn *txn, struct signing_key *out)
{
    return pair_find(txn, CURRENT, out);
}

struct bytes signing_key_next(struct catalog_txn *txn)
{
    struct signing_key key;

    return pair_find(txn, NEXT, &key) == OK ? key.public_key : BYTES_NONE;
}

uint64_t signing_key_rotated(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_DRILLS, ROTATED);
}

struct table_cursor former_signing_key_cursor(struct catalog_txn *txn)
{
    return table_cursor_back_under(txn, TABLE_DRILLS, FORMER);
}

bool former_signing_key_next(struct table_cursor *cursor, struct former_signing_key *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->replaced_ms = key_number(cursor->key, cursor->key.size - KEY_NUMBER_SIZE);
    out->public_key = cursor->value;
    CHECK(out->public_key.size == SIGNATURE_KEY_SIZE);
    return true;
}

struct bytes signing_key_signer(struct catalog_txn *txn, struct bytes document,
                                struct bytes signature)
{
    struct former_signing_key former;
    struct signing_key key;

    if (signing_key_find(txn, &key) == OK &&
        signature_is_valid(key.public_key, document, signature)) {
        return key.public_key;
    }
    FORMER_SIGNING_KEY_FOR_EACH (former, txn) {
        if (signature_is_valid(former.public_key, document, signature)) {
            return former.public_key;
        }
    }
    return BYTES_NONE;
}

static json_t *public_json(struct bytes public_key)
{
    char hex[2 * SIGNATURE_KEY_SIZE + 1];

    hex_format(public_key, hex);
    return json_string(hex);
}

/* --- signing-key.put: [private, public] ------------------------------------------------------- */

void command_signing_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes private_key, struct bytes public_key)
{
    command_begin(out, COMMAND_SIGNING_KEY_PUT, id, actor);
    pair_pack(out, private_key, public_key);
}

void apply_signing_key_put(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct signing_key key, old;

    if (!pair_unpack(body, &key)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "signing-key.put: malformed command");
        return;
    }
    /* If two nodes made one at the same time, the first wins. */
    if (signing_key_find(context->txn, &old) != OK) {
        pair_save(context->txn, CURRENT, &key);
    }
}

/* --- signing-key.prepare: [private, public] --------------------------------------------------- */

void command_signing_key_prepare(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes private_key,
                                 struct bytes public_key)
{
    command_begin(out, COMMAND_SIGNING_KEY_PREPARE, id, actor);
    pair_pack(out, private_key, public_key);
}

void apply_signing_key_prepare(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome)
{
    struct signing_key key;

    if (!pair_unpack(body, &key)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "signing-key.prepare: malformed command");
        return;
    }
    pair_save(context->txn, NEXT, &key);
    audit_append(context, "signing-key.prepared", BYTES_NONE, BYTES_NONE,
                 json_pack("{s:o}", "key", public_json(key.public_key)));
}

/* --- signing-key.rotate: [private, public] ---------------------------------------------------- */

void command_signing_key_rotate(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes private_key, struct bytes public_key)
{
    command_begin(out, COMMAND_SIGNING_KEY_ROTATE, id, actor);
    pair_pack(out, private_key, public_key);
}

/* Returns the public keys in hex. The caller owns the list. */
static json_t *list_former(struct catalog_txn *txn)
{
    struct former_signing_key former;
    json_t *keys = json_array();

    FORMER_SIGNING_KEY_FOR_EACH (former, txn) {
        json_array_append_new(keys, public_json(former.public_key));
    }
    return keys;
}

static enum error check_rotation(struct catalog_txn *txn, struct reason *why)
{
    json_t *former = list_former(txn);
    size_t n_former = json_array_size(former);
    struct table_key stage;

    json_decref(former);
    if (n_former >= FORMER_SIGNING_KEYS_MAX) {
        return fail(why, ERROR_CONFLICT,
                    "the cluster keeps at most %u former signing keys: save them with `caisson "
                    "signing-key show --all`, and run `caisson signing-key forget`",
                    FORMER_SIGNING_KEYS_MAX);
    }
    if (signing_key_next(txn).size == 0 &&
        table_first_key(receipted_stage_cursor(txn, BYTES_NONE), &stage)) {
        return fail(why, ERROR_CONFLICT,
                    "a stage has receipts, and Kubernetes would reject its images until it knows "
                    "the new key: run `caisson signing-key rotate --prepare` first, and add that "
                    "key to your admission policies");
    }
    return OK;
}

void apply_signing_key_rotate(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct table_key name = key_of_name(FORMER);
    uint8_t former[SIGNATURE_KEY_SIZE];
    struct signing_key key, old;
    struct reason why = {""};
    json_t *details;
    enum error error;

    if (!pair_unpack(body, &key)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "signing-key.rotate: malformed command");
        return;
    }
    if (signing_key_find(txn, &old) != OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the cluster has no signing key yet");
        return;
    }
    error = check_rotation(txn, &why);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    memcpy(former, old.public_key.data, sizeof former); /* The table is about to change. */
    (void)pair_find(txn, NEXT, &key);
    details = json_pack("{s:o, s:o}", "key", public_json(key.public_key), "former",
                        public_json(old.public_key));
    pair_save(txn, CURRENT, &key);
    (void)table_delete(txn, TABLE_DRILLS, NEXT);
    table_key_add_uint(&name, context->stamp_ms);
    table_put(txn, TABLE_DRILLS, table_key_view(&name), bytes_of(former, sizeof former));
    number_put(txn, TABLE_DRILLS, ROTATED, context->stamp_ms);
    audit_append(context, "signing-key.replaced", BYTES_NONE, BYTES_NONE, details);
}

/* --- signing-key.forget: [] ------------------------------------------------------------------- */

void command_signing_key_forget(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_begin(out, COMMAND_SIGNING_KEY_FORGET, id, actor);
    pack_array(out, 0);
}

void apply_signing_key_forget(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    struct table_key first;

    unpack_array_of(body, 0);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!table_first_key(former_signing_key_cursor(context->txn), &first)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "the cluster has no former signing key: to stop trusting the current "
                           "one, run `caisson signing-key rotate` first");
        return;
    }
    audit_append(context, "signing-key.forgotten", BYTES_NONE, BYTES_NONE,
                 json_pack("{s:o}", "keys", list_former(context->txn)));
    table_delete_under(context->txn, TABLE_DRILLS, FORMER);
}
