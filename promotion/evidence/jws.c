#include "promotion/evidence/jws.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/material.h"
#include "promotion/evidence/notation.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

/* Notation's JWS: flattened JSON with one signature (RFC 7515, section 7.2.2). The signature covers
 * the two base64 texts as received, joined by a dot. */

constexpr int HEADERS_MAX = 4096;
constexpr int SIGNATURE_MAX = 1024;
#define EXPIRY "io.cncf.notary.expiry"

static enum error read_headers(json_t *headers, struct notation *out, struct refusal *refusal)
{
    const json_t *expiry = json_object_get(headers, EXPIRY), *entry;
    const char *text = json_string_value(expiry), *name;
    json_t *value;
    enum error error = OK;
    size_t i;

    out->algorithm = json_member_string(headers, "alg");
    out->content_type = json_member_bytes(headers, "cty");
    out->scheme = json_member_bytes(headers, "io.cncf.notary.signingScheme");
    if (out->algorithm == NULL) {
        return evidence_refuse(refusal, "PAYLOAD_INVALID", "the signature names no alg");
    }
    /* An expiry of 0 would stand for none. */
    if (expiry != NULL &&
        (text == NULL || clock_parse(bytes_of_string(text), &out->expiry_ms) != OK ||
         out->expiry_ms == 0)) {
        return evidence_refuse(refusal, "PAYLOAD_INVALID",
                               EXPIRY " must be a time of RFC 3339 after the epoch");
    }
    json_object_foreach(headers, name, value)
    {
        out->present |= 1U << notation_header(bytes_of_string(name));
    }
    json_array_foreach(json_object_get(headers, "crit"), i, entry)
    {
        if (error == OK) {
            error = notation_add_critical(out, json_bytes(entry), refusal);
        }
    }
    return error;
}

static enum error read_material(const json_t *unprotected, struct verification_material *out,
                                struct refusal *refusal)
{
    const json_t *stamp = json_object_get(unprotected, "io.cncf.notary.timestampSignature"), *entry;
    enum error error = stamp == NULL ? OK : material_add_timestamp(out, stamp, refusal);
    size_t i;

    json_array_foreach(json_object_get(unprotected, "x5c"), i, entry)
    {
        if (error == OK) {
            error = material_add_certificate(out, entry, refusal);
        }
    }
    return error;
}

/* The caller owns headers and parts, from which the notation borrows. */
static enum error verify(const struct evidence_layer *layer, const json_t *envelope,
                         json_t *headers, struct buffer *parts, struct refusal *refusal)
{
    struct buffer *payload = &parts[0], *signature = &parts[1], *message = &parts[2];
    struct notation notation = {.algorithm = NULL};
    enum error error = read_headers(headers, &notation, refusal);

    if (error == OK) {
        error = evidence_base64(json_object_get(envelope, "payload"), "the payload", BASE64_URL,
                                payload, refusal);
    }
    if (error == OK) {
        error = evidence_base64(json_object_get(envelope, "signature"), "the signature", BASE64_URL,
                                signature, refusal);
    }
    if (error == OK) {
        buffer_append(message, json_member_bytes(envelope, "protected"));
        buffer_append_byte(message, '.');
        buffer_append(message, json_member_bytes(envelope, "payload"));
        notation.message = buffer_view(message);
        notation.signature = buffer_view(signature);
        notation.payload = buffer_view(payload);
        error = evidence_notation(layer, &notation, refusal);
    }
    return error;
}

static enum error read_envelope(const struct evidence_layer *layer, const json_t *envelope,
                                struct verification_material *verification, struct refusal *refusal)
{
    struct buffer protected, parts[3];
    json_t *headers = NULL;
    enum error error;

    buffer_init(&protected, HEADERS_MAX);
    buffer_init(&parts[0], EVIDENCE_PAYLOAD_MAX);
    buffer_init(&parts[1], SIGNATURE_MAX);
    buffer_init(&parts[2], EVIDENCE_BLOB_MAX);
    error = evidence_base64(json_object_get(envelope, "protected"), "the protected header",
                            BASE64_URL, &protected, refusal);
    if (error == OK) {
        error = evidence_json(buffer_view(&protected), "the protected header", &headers, refusal);
    }
    if (error == OK) {
        error = read_material(json_object_get(envelope, "header"), verification, refusal);
    }
    if (error == OK) {
        error = verify(layer, envelope, headers, parts, refusal);
    }
    json_decref(headers);
    buffer_release(&protected);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        buffer_release(&parts[i]);
    }
    return error;
}

enum error evidence_jws(const struct evidence_layer *layer, struct refusal *refusal)
{
    struct evidence_layer inner = *layer;
    struct verification_material verification;
    json_t *envelope = NULL;
    enum error error =
        evidence_small_json(layer->content, "the signature's envelope", &envelope, refusal);

    material_init(&verification);
    inner.verification = &verification;
    if (error == OK && json_object_get(envelope, "signatures") != NULL) {
        error = evidence_refuse(
            refusal, "FORMAT_UNSUPPORTED",
            "the JWS must be flattened JSON with one signature, as notation writes it");
    }
    if (error == OK) {
        error = read_envelope(&inner, envelope, &verification, refusal);
    }
    material_release(&verification);
    json_decref(envelope);
    return error;
}
