#include "node/http/handler/envelope.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/signing_key.h"

#define STATEMENT_TYPE "application/vnd.in-toto+json"

/* What the signature covers, as DSSE defines it. This initializes out. */
static void write_signed_bytes(struct bytes statement, struct buffer *out)
{
    buffer_init(out, STATEMENT_MAX + 128);
    buffer_print(out, "DSSEv1 %zu %s %zu ", strlen(STATEMENT_TYPE), STATEMENT_TYPE, statement.size);
    buffer_append(out, statement);
}

static json_t *sign(struct bytes statement, const struct signing_key *key)
{
    uint8_t signature[SIGNATURE_SIZE];
    char key_id[2 * SIGNATURE_KEY_SIZE + 1];
    struct buffer signed_bytes, payload, text;
    json_t *envelope;

    write_signed_bytes(statement, &signed_bytes);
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

enum error envelope_open(const json_t *envelope, struct bytes public_key, struct buffer *out,
                         struct reason *why)
{
    const json_t *signatures = json_object_get(envelope, "signatures");
    const json_t *signature = json_array_get(signatures, 0);
    uint8_t named[SIGNATURE_KEY_SIZE];
    struct buffer signed_bytes, raw;
    bool is_valid;

    /* Further members would be unsigned, but a reader could take them for verified. */
    if (json_object_size(envelope) != 3 || json_array_size(signatures) != 1 ||
        json_object_size(signature) != 2 ||
        !bytes_equal_string(json_member_bytes(envelope, "payloadType"), STATEMENT_TYPE) ||
        !hex_parse(json_member_bytes(signature, "keyid"), named, sizeof named) ||
        base64_decode(json_member_bytes(envelope, "payload"), BASE64_STANDARD, out) != OK) {
        return fail(why, ERROR_CORRUPT, "it is not a DSSE envelope as a cluster writes it");
    }
    if (!bytes_equal(bytes_of(named, sizeof named), public_key)) {
        return fail(why, ERROR_DENIED, "it names the key %s, which is not the trusted key",
                    json_member_string(signature, "keyid"));
    }
    write_signed_bytes(buffer_view(out), &signed_bytes);
    buffer_init(&raw, SIGNATURE_SIZE);
    is_valid = base64_decode(json_member_bytes(signature, "sig"), BASE64_STANDARD, &raw) == OK &&
               signature_is_valid(public_key, buffer_view(&signed_bytes), buffer_view(&raw));
    buffer_release(&signed_bytes);
    buffer_release(&raw);
    return is_valid ? OK : fail(why, ERROR_CORRUPT, "its signature does not match its content");
}
