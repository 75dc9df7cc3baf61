#include "node/remotes/mirrors/receipt.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/mirrors/receipts.h"

#include <stdio.h>
#include <string.h>

#define PREDICATE_TYPE "urn:caisson:promotion:v1"
constexpr size_t TOKENS_MAX = 200000;

/* The signature covers the payload with its type, as defined by DSSE. */
static bool is_signed(const json_t *envelope, struct bytes payload, struct read_receipt *out)
{
    const json_t *signature = json_array_get(json_object_get(envelope, "signatures"), 0);
    struct bytes type = json_member_bytes(envelope, "payloadType");
    struct bytes key_id = json_member_bytes(signature, "keyid");
    uint8_t key[SIGNATURE_KEY_SIZE];
    struct buffer message, raw;
    bool is_good = false;

    buffer_init(&message, payload.size + type.size + 128);
    buffer_init(&raw, SIGNATURE_SIZE);
    buffer_print(&message, "DSSEv1 %zu " BYTES_FMT " %zu ", type.size, BYTES_ARG(type),
                 payload.size);
    buffer_append(&message, payload);
    if (hex_parse(key_id, key, sizeof key) &&
        base64_decode(json_member_bytes(signature, "sig"), BASE64_STANDARD, &raw) == OK) {
        is_good =
            signature_is_valid(bytes_of(key, sizeof key), buffer_view(&message), buffer_view(&raw));
        snprintf(out->key, sizeof out->key, BYTES_FMT, BYTES_ARG(key_id));
    }
    buffer_release(&message);
    buffer_release(&raw);
    return is_good;
}

static enum error read_payload(const json_t *envelope, struct bytes payload,
                               struct read_receipt *out, struct reason *why)
{
    const char *type;

    if (!is_signed(envelope, payload, out)) {
        return fail(why, ERROR_INVALID, "the signature of the receipt is wrong");
    }
    if (json_parse_foreign(payload, payload.size, TOKENS_MAX, &out->statement, why) != OK) {
        out->statement = NULL;
        return ERROR_INVALID;
    }
    type = json_member_string(out->statement, "predicateType");
    out->promotion = json_object_get(out->statement, "predicate");
    if (type == NULL || strcmp(type, PREDICATE_TYPE) != 0 || !json_is_object(out->promotion)) {
        json_decref(out->statement);
        out->statement = NULL;
        return fail(why, ERROR_INVALID, "the statement is not about a promotion");
    }
    return OK;
}

enum error receipt_read(struct bytes envelope, struct read_receipt *out, struct reason *why)
{
    struct buffer payload;
    json_t *object = NULL;
    enum error error;

    *out = (struct read_receipt){.statement = NULL};
    if (json_parse(envelope, RECEIPT_SIZE_MAX, &object, why) != OK) {
        return ERROR_INVALID;
    }
    buffer_init(&payload, RECEIPT_SIZE_MAX);
    error = base64_decode(json_member_bytes(object, "payload"), BASE64_STANDARD, &payload);
    error = error == OK ? read_payload(object, buffer_view(&payload), out, why)
                        : fail(why, ERROR_INVALID, "the receipt has no payload in Base64");
    buffer_release(&payload);
    json_decref(object);
    return error;
}

size_t receipt_images(const struct read_receipt *receipt, struct digest *out, size_t max)
{
    const json_t *subjects = json_object_get(receipt->statement, "subject"), *subject;
    size_t i, n = 0;

    json_array_foreach(subjects, i, subject)
    {
        const char *algorithm;
        json_t *value;

        json_object_foreach(json_object_get(subject, "digest"), algorithm, value)
        {
            char text[DIGEST_TEXT_MAX];
            const char *hex = json_string_value(value);
            int size = snprintf(text, sizeof text, "%s:%s", algorithm, hex != NULL ? hex : "");

            if (n < max && size > 0 && (size_t)size < sizeof text &&
                digest_parse(bytes_of_string(text), &out[n]) == OK) {
                n++;
            }
        }
    }
    return n;
}
