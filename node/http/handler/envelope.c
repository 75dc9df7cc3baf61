#include "node/http/handler/envelope.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/signing_key.h"

#define STATEMENT_TYPE "application/vnd.in-toto+json"

static json_t *sign(struct bytes statement, const struct signing_key *key)
{
    uint8_t signature[SIGNATURE_SIZE];
    char key_id[2 * SIGNATURE_KEY_SIZE + 1];
    struct buffer signed_bytes, payload, text;
    json_t *envelope;

    buffer_init(&signed_bytes, STATEMENT_MAX + 128);
    buffer_print(&signed_bytes, "DSSEv1 %zu %s %zu ", strlen(STATEMENT_TYPE), STATEMENT_TYPE,
                 statement.size);
    buffer_append(&signed_bytes, statement);
    signature_sign(key->private_key.data, buffer_view(&signed_bytes), signature);
    buffer_init(&payload, STATEMENT_MAX * 2);
    buffer_init(&text, 256);
    base64_encode(statement, &payload);
    base64_encode(bytes_of(signature, sizeof signature), &text);
    hex_format(key->public_key, key_id);
    envelope = json_pack("{s:s, s:o, s:[{s:s, s:o}]}", "payloadType", STATEMENT_TYPE, "payload",
                         json_of_text(buffer_view(&payload)), "signatures", "keyid", key_id, "sig",
                         json_of_text(buffer_view(&text)));
    buffer_release(&signed_bytes);
    buffer_release(&payload);
    buffer_release(&text);
    return envelope;
}

json_t *envelope_sign(json_t *statement, const struct signing_key *key)
{
    json_t *envelope = NULL;
    struct buffer text;

    buffer_init(&text, STATEMENT_MAX);
    json_write(&text, statement);
    if (buffer_status(&text) == OK) {
        envelope = sign(buffer_view(&text), key);
    }
    buffer_release(&text);
    json_decref(statement);
    return envelope;
}
