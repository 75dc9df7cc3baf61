#include "promotion/record/signing_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

/* TABLE_DRILLS: "k" -> the key. (The same table has the results of drills, under "r".) */

enum error signing_key_find(struct catalog_txn *txn, struct signing_key *out)
{
    struct unpacker in;
    struct bytes value;
    enum error error = table_get(txn, TABLE_DRILLS, BYTES_LITERAL("k"), &value);

    if (error == OK) {
        unpack_start(&in, value);
        unpack_array_of(&in, 2);
        out->private_key = unpack_bin(&in, SIGNATURE_KEY_SIZE);
        out->public_key = unpack_bin(&in, SIGNATURE_KEY_SIZE);
        error = unpack_end(&in);
        CHECK(error == OK);
    }
    return error;
}

bool signing_key_signed(struct catalog_txn *txn, struct bytes document, struct bytes signature)
{
    struct signing_key key;

    return signing_key_find(txn, &key) == OK &&
           signature_is_valid(key.public_key, document, signature);
}

/* --- signing-key.put: [private, public] ------------------------------------------------------- */

void command_signing_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes private_key, struct bytes public_key)
{
    command_begin(out, COMMAND_SIGNING_KEY_PUT, id, actor);
    pack_array(out, 2);
    pack_bin(out, private_key);
    pack_bin(out, public_key);
}

void apply_signing_key_put(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct signing_key key, old;
    struct buffer value;

    unpack_array_of(body, 2);
    key.private_key = unpack_bin(body, SIGNATURE_KEY_SIZE);
    key.public_key = unpack_bin(body, SIGNATURE_KEY_SIZE);
    if (unpack_end(body) != OK || key.private_key.size != SIGNATURE_KEY_SIZE ||
        key.public_key.size != SIGNATURE_KEY_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "signing-key.put: malformed command");
        return;
    }
    if (signing_key_find(context->txn, &old) == OK) {
        return; /* Two nodes made one at the same time: the first wins. */
    }
    buffer_init(&value, 128);
    pack_array(&value, 2);
    pack_bin(&value, key.private_key);
    pack_bin(&value, key.public_key);
    table_put(context->txn, TABLE_DRILLS, BYTES_LITERAL("k"), buffer_view(&value));
    buffer_release(&value);
}
