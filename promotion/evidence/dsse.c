#include "promotion/evidence/dsse.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/common.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/log.h"
#include "promotion/evidence/material.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/predicate.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/provenance_run.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/statement.h"
#include "promotion/evidence/trust.h"

#include <stdlib.h>

/* DSSE (protocol v1): the signature covers the pre-authentication encoding of the type and the
 * decoded payload, so the payload is never serialised again. Key ids are hints and are not read. */

#define PAYLOAD_TYPE "application/vnd.in-toto+json"
constexpr int PAYLOAD_TYPE_MAX = 128;
constexpr size_t PAE_MAX = EVIDENCE_PAYLOAD_MAX + 256;
constexpr int SIGNATURE_MAX = 1024;
constexpr int ENVELOPE_KEYS_MAX = 16;

/* in-toto also has types that name the predicate: "application/vnd.in-toto.spdx+json". */
static bool is_payload_type(const char *type)
{
    return type != NULL && strlen(type) <= PAYLOAD_TYPE_MAX &&
           (strcmp(type, PAYLOAD_TYPE) == 0 ||
            wildcard_matches("application/vnd.in-toto.*+json", type));
}

/* Returns the payload's part of the encoding. */
static struct bytes encode(const char *type, struct bytes payload, struct buffer *out)
{
    size_t start;

    buffer_print(out, "DSSEv1 %zu %s %zu ", strlen(type), type, payload.size);
    start = out->size;
    buffer_append(out, payload);
    return bytes_slice(buffer_view(out), start, payload.size);
}

/* Only one copy of the payload stays in memory, as part of the encoding. */
static enum error take_payload(json_t *envelope, const char *type, struct buffer *message,
                               struct bytes *out, struct refusal *refusal)
{
    struct buffer payload;
    enum error error;

    buffer_init(&payload, EVIDENCE_PAYLOAD_MAX);
    error = evidence_base64(json_object_get(envelope, "payload"), "the DSSE payload", BASE64_EITHER,
                            &payload, refusal);
    if (error == OK) {
        json_object_del(envelope, "payload");
        *out = encode(type, buffer_view(&payload), message);
    }
    buffer_release(&payload);
    return error;
}

/* Verify one entry of "signatures" and find its signer. */
static enum error verify_entry(const struct evidence_layer *layer, const json_t *entry,
                               struct bytes message, struct signer *signer, struct refusal *refusal)
{
    struct buffer signature;
    enum error error;

    buffer_init(&signature, SIGNATURE_MAX);
    error = evidence_base64(json_object_get(entry, "sig"), "the signature", BASE64_EITHER,
                            &signature, refusal);
    if (error == OK) {
        error = evidence_signer(layer, message, buffer_view(&signature), NULL, signer, refusal);
    }
    buffer_release(&signature);
    return error;
}

/* Gates treat facts with the same statement and key as copies, so each further report in a
 * statement gets a statement digest of its own. */
static void next_statement(struct digest *statement)
{
    struct digest last = *statement;

    digest_of(DIGEST_SHA256, bytes_of(last.raw, last.size), statement);
}

/* The predicate is read once for each name of a signer, since the name's grant decides which claims
 * count. layer->statement is the digest of the whole statement. */
static enum error add_as(const struct evidence_layer *layer, const struct statement *statement,
                         const struct signer *signer, enum evidence_format format,
                         struct refusal *refusal)
{
    struct evidence_layer stated = *layer;
    json_t *list = NULL;
    enum error error = evidence_predicate(statement, signer, &list, refusal);

    if (error == OK) {
        error = provenance_check_run(statement, json_array_get(list, 0), signer, refusal);
    }
    for (size_t i = 0; i < json_array_size(list) && error == OK; i++) {
        evidence_add(&stated, format, signer, bytes_of_string(statement->predicate_type),
                     json_array_get(list, i));
        next_statement(&stated.statement);
    }
    json_decref(list);
    return error;
}

/* Returns OK if the statement counts under any name. Otherwise the first refusal stands, unless it
 * only says that a name lacks a grant, and a later one knows better. */
static enum error add_as_all(const struct evidence_layer *layer, const struct statement *statement,
                             const struct signer *signers, size_t n, enum evidence_format format,
                             struct refusal *refusal)
{
    const size_t n_before = layer->out->n_facts;
    bool is_explained = false;
    struct signer named;
    struct refusal own;

    for (const struct signer *signer = signers; signer < signers + n; signer++) {
        for (size_t i = 0; i < signer_count_names(signer); i++) {
            if (layer->out->n_facts > n_before && evidence_check_room(layer->out, refusal) != OK) {
                return ERROR_DENIED;
            }
            signer_take_name(signer, i, &named);
            if (add_as(layer, statement, &named, format, &own) != OK && !is_explained) {
                *refusal = own;
                is_explained = strstr(own.code, "_UNTRUSTED") == NULL;
            }
        }
    }
    return layer->out->n_facts > n_before ? OK : ERROR_DENIED;
}

/* payload is a part of message, which is released as soon as it is parsed. */
static enum error add_facts(const struct evidence_layer *layer, struct buffer *message,
                            struct bytes payload, const struct signer *signers, size_t n,
                            enum evidence_format format, struct refusal *refusal)
{
    struct evidence_layer stated = *layer;
    struct statement statement;
    json_t *document = NULL;
    enum error error;

    digest_of(DIGEST_SHA256, payload, &stated.statement);
    if (payload_is_sbom(payload)) {
        payload_skip_lists(payload);
    }
    error = evidence_json(payload, "the statement", &document, refusal);
    buffer_release(message);
    if (error == OK) {
        error = statement_read(document, &layer->source->subject, &statement, refusal);
    }
    if (error == OK) {
        statement_keep_only_sbom(document, &statement);
        error = add_as_all(&stated, &statement, signers, n, format, refusal);
    }
    json_decref(document);
    return error;
}

/* Verify each signature over the message, skipping those of unknown signers. */
static enum error verify_all(const struct evidence_layer *layer, const json_t *signatures,
                             struct bytes message, struct signer *signers, size_t *n,
                             struct refusal *refusal)
{
    const json_t *entry;
    enum error error = OK;
    size_t i;

    *n = 0;
    json_array_foreach(signatures, i, entry)
    {
        error = verify_entry(layer, entry, message, &signers[*n], refusal);
        if (error == OK) {
            (*n)++;
        }
    }
    return *n > 0 ? OK : error;
}

enum error evidence_dsse(const struct evidence_layer *layer, json_t *envelope,
                         enum evidence_format format, struct refusal *refusal)
{
    const json_t *signatures = json_object_get(envelope, "signatures");
    const char *type = json_member_string(envelope, "payloadType");
    struct buffer message;
    struct bytes payload;
    struct evidence_layer inner = *layer;
    struct signer *signers = NULL;
    size_t n;
    enum error error;

    buffer_init(&message, PAE_MAX);
    if (!is_payload_type(type)) {
        error = evidence_refuse(refusal, "FORMAT_UNSUPPORTED",
                                "the payloadType of the DSSE envelope must be " PAYLOAD_TYPE);
        goto done;
    }
    if (!json_is_array(signatures) || json_array_size(signatures) == 0 ||
        json_array_size(signatures) > ENVELOPE_KEYS_MAX) {
        error = evidence_refuse(refusal, "PAYLOAD_INVALID",
                                "the DSSE envelope must have 1 to %d signatures",
                                ENVELOPE_KEYS_MAX);
        goto done;
    }
    error = take_payload(envelope, type, &message, &payload, refusal);
    if (error != OK) {
        goto done;
    }
    signers = memory_zero_array(json_array_size(signatures), sizeof *signers);
    inner.logged = payload;
    payload_set_claim(payload_predicate_type(payload), &layer->out->claim);
    error = verify_all(&inner, signatures, buffer_view(&message), signers, &n, refusal);
    /* The statement's tree is the largest part, so nothing else stays beside it. */
    buffer_release(layer->memory);
    json_object_clear(layer->envelope);
    if (error == OK) {
        error = add_facts(layer, &message, payload, signers, n, format, refusal);
    }
done:
    free(signers);
    buffer_release(&message);
    return error;
}

enum error evidence_envelope(const struct evidence_layer *layer, json_t *envelope,
                             struct refusal *refusal)
{
    const json_t *annotations = json_object_get(layer->descriptor, "annotations");
    struct verification_material verification;
    struct evidence_layer inner = *layer;
    json_t *entries = entries_of_annotations(annotations);
    enum error error;

    material_init(&verification);
    inner.verification = &verification;
    inner.envelope = envelope;
    inner.entries = entries;
    inner.stamped = layer->content; /* Older versions of cosign stamp the whole envelope. */
    error = material_of_annotations(annotations, &verification, refusal);
    if (error == OK) {
        error = evidence_dsse(&inner, envelope, EVIDENCE_DSSE, refusal);
    }
    material_release(&verification);
    json_decref(entries);
    return error;
}

enum error evidence_attestation(const struct evidence_layer *layer, struct refusal *refusal)
{
    json_t *envelope = NULL;
    enum error error = evidence_json(layer->content, "the DSSE envelope", &envelope, refusal);

    if (error == OK) {
        error = evidence_envelope(layer, envelope, refusal);
    }
    json_decref(envelope);
    return error;
}
