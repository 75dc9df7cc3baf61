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
#include "promotion/evidence/scan_statement.h"
#include "promotion/evidence/scan_text.h"
#include "promotion/evidence/statement.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <stdio.h>
#include <stdlib.h>

/* DSSE (protocol v1): the signature covers the pre-authentication encoding of the type and the
 * decoded payload, so the payload is never serialised again. Key ids are hints and are not read. */

#define PAYLOAD_TYPE "application/vnd.in-toto+json"
constexpr int PAYLOAD_TYPE_MAX = 128;
/* The most that an envelope can hold. A report over the limit is verified before it is refused,
 * because only a refusal with a known signer outlasts the deletion of the attachment. */
constexpr size_t DECODED_MAX = EVIDENCE_ENVELOPE_MAX / 4 * 3;
constexpr size_t PAE_MAX = DECODED_MAX + 256;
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

    buffer_init(&payload, DECODED_MAX);
    error = evidence_base64(json_object_get(envelope, "payload"), "the DSSE payload", BASE64_EITHER,
                            &payload, refusal);
    if (error == OK) {
        json_object_del(envelope, "payload");
        *out = encode(type, buffer_view(&payload), message);
    }
    buffer_release(&payload);
    return error;
}

static enum error check_size(struct bytes payload, struct refusal *refusal)
{
    if (payload.size > EVIDENCE_PAYLOAD_MAX &&
        !scan_statement_is_type(payload_predicate_type(payload))) {
        return evidence_refuse_large_statement(refusal);
    }
    return OK;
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

/* A verified payload, and what is made of it. */
struct signed_payload {
    struct evidence_layer layer; /* Its statement is the digest of the whole payload. */
    enum evidence_format format;
    const struct signer *signers;
    size_t n_signers;
    bool is_report; /* It seems to be a scan report about the subject. */
    struct statement statement;
    struct scan_statement scans;
};

/* If the names do not fit, the report is left without any, and so concerns every gate. */
static void note_refused_report(const struct signed_payload *payload, const struct signer *signer)
{
    struct refused_report *report = &payload->layer.out->report;
    const char *scanner = payload->scans.refused_scanner;
    size_t size = strlen(report->signers);
    bool is_first = report->layer.algorithm == 0;

    if (!payload->is_report || (!is_first && size == 0)) {
        return;
    }
    report->layer = payload->layer.blob;
    if (scanner != NULL && strlen(scanner) < sizeof report->scanner) {
        snprintf(report->scanner, sizeof report->scanner, "%s", scanner);
    }
    if (size + strlen(signer->id) + 1 < sizeof report->signers) {
        snprintf(report->signers + size, sizeof report->signers - size, "%s\n", signer->id);
    } else {
        report->signers[0] = '\0';
    }
}

/* The predicate is read once for each name of a signer, since the name's grant decides which claims
 * count. */
static enum error add_as(struct signed_payload *payload, const struct signer *signer,
                         struct refusal *refusal)
{
    const struct statement *statement = &payload->statement;
    struct evidence_layer stated = payload->layer;
    json_t *list = NULL;
    enum error error = evidence_predicate(statement, signer, stated.trust->verifier_revision,
                                          &payload->scans, &list, refusal);

    if (error == OK) {
        error = provenance_check_run(statement, json_array_get(list, 0), signer, refusal);
    }
    for (size_t i = 0; i < json_array_size(list) && error == OK; i++) {
        evidence_add(&stated, payload->format, signer, bytes_of_string(statement->predicate_type),
                     json_array_get(list, i));
        next_statement(&stated.statement);
    }
    json_decref(list);
    return error;
}

/* Returns OK if the statement counts under any name. Otherwise the first refusal stands, unless it
 * only says that a name lacks a grant, and a later one knows better. */
static enum error add_as_all(struct signed_payload *payload, struct refusal *refusal)
{
    struct evidence_facts *out = payload->layer.out;
    const size_t n_before = out->n_facts;
    bool is_explained = false;
    struct signer named;
    struct refusal own;

    for (size_t k = 0; k < payload->n_signers; k++) {
        for (size_t i = 0; i < signer_count_names(&payload->signers[k]); i++) {
            if (out->n_facts > n_before && evidence_check_room(out, refusal) != OK) {
                return ERROR_DENIED;
            }
            signer_take_name(&payload->signers[k], i, &named);
            if (add_as(payload, &named, &own) == OK) {
                continue;
            }
            if (!is_explained) {
                *refusal = own;
            }
            if (strstr(own.code, "_UNTRUSTED") == NULL) {
                is_explained = true;
                note_refused_report(payload, &named);
            }
        }
    }
    return out->n_facts > n_before ? OK : ERROR_DENIED;
}

static bool names_subject(struct bytes text, const struct digest *subject)
{
    char digest[DIGEST_TEXT_MAX];
    const char *hex;

    digest_format(subject, digest);
    hex = strchr(digest, ':') + 1;
    return memmem(text.data, text.size, hex, strlen(hex)) != NULL;
}

/* text is a part of message, which is released as soon as possible. The caller owns *out. */
static enum error parse_statement(struct signed_payload *payload, struct buffer *message,
                                  struct bytes text, json_t **out, struct refusal *refusal)
{
    const struct digest *subject = &payload->layer.source->subject;
    bool is_scan = scan_statement_is_type(payload_predicate_type(text));
    bool is_long = is_scan && text.size >= SCAN_TEXT_LONG;
    struct buffer shorter;
    enum error error;

    payload->is_report = is_scan && names_subject(text, subject);
    if (text.size > EVIDENCE_REPORT_MAX) {
        return evidence_refuse_large_statement(refusal);
    }
    buffer_init(&shorter, EVIDENCE_REPORT_MAX);
    if (is_long) {
        scan_text_shorten(text, &shorter);
        buffer_release(message);
    } else if (payload_is_sbom(text)) {
        payload_skip_lists(text);
    }
    error = is_long ? scan_text_parse(buffer_view(&shorter), out, refusal)
                    : evidence_json(text, "the statement", out, refusal);
    buffer_release(&shorter);
    buffer_release(message);
    if (error == OK) {
        error = statement_read(*out, subject, &payload->statement, refusal);
        payload->statement.is_shortened = is_long;
        payload->is_report = payload->is_report && error == OK;
    }
    return error;
}

static void note_unparsed(const struct signed_payload *payload)
{
    struct signer named;

    for (size_t k = 0; k < payload->n_signers; k++) {
        for (size_t i = 0; i < signer_count_names(&payload->signers[k]); i++) {
            signer_take_name(&payload->signers[k], i, &named);
            note_refused_report(payload, &named);
        }
    }
}

static enum error add_facts(struct signed_payload *payload, struct buffer *message,
                            struct bytes text, struct refusal *refusal)
{
    struct evidence_facts *out = payload->layer.out;
    const size_t n_before = out->n_facts;
    json_t *document = NULL;
    enum error error;

    digest_of(DIGEST_SHA256, text, &payload->layer.statement);
    error = parse_statement(payload, message, text, &document, refusal);
    if (error == OK) {
        statement_keep_only_sbom(document, &payload->statement);
        error = add_as_all(payload, refusal);
    } else {
        note_unparsed(payload);
    }
    scan_statement_release(&payload->scans, out->n_facts > n_before ? out : NULL);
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
    size_t n = 0;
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
    error = check_size(payload, refusal);
    if (error == OK) {
        error = verify_all(&inner, signatures, buffer_view(&message), signers, &n, refusal);
    }
    /* The statement's tree is the largest part, so nothing else stays beside it. */
    buffer_release(layer->memory);
    json_object_clear(layer->envelope);
    if (error == OK) {
        error = add_facts(
            &(struct signed_payload){
                .layer = *layer, .format = format, .signers = signers, .n_signers = n},
            &message, payload, refusal);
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
    enum error error =
        evidence_envelope_json(layer->content, "the DSSE envelope", &envelope, refusal);

    if (error == OK) {
        error = evidence_envelope(layer, envelope, refusal);
    }
    json_decref(envelope);
    return error;
}
