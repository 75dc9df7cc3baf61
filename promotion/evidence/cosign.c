#include "promotion/evidence/cosign.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/common.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/log.h"
#include "promotion/evidence/material.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

/* cosign's simple signing: the signature covers the blob, byte for byte as stored, and is in an
 * annotation of its layer. The member of "critical.image" is spelled in lower case. */

constexpr int SIGNATURE_MAX = 1024;
#define TYPE "cosign container image signature"

static enum error check_payload(const json_t *payload, const struct digest *subject,
                                struct refusal *refusal)
{
    const json_t *critical = json_object_get(payload, "critical");
    const char *type = json_member_string(critical, "type");
    const json_t *text =
        json_object_get(json_object_get(critical, "image"), "docker-manifest-digest");
    char expected[DIGEST_TEXT_MAX];
    struct digest digest;

    if (type == NULL || strcmp(type, TYPE) != 0) {
        return evidence_refuse(refusal, "PAYLOAD_INVALID",
                               "critical.type of the payload must be \"" TYPE "\"");
    }
    if (!json_is_string(text) || digest_parse(json_bytes(text), &digest) != OK) {
        return evidence_refuse(
            refusal, "PAYLOAD_INVALID",
            "critical.image.docker-manifest-digest of the payload must be a digest");
    }
    if (!digest_equal(&digest, subject)) {
        digest_format(subject, expected);
        return evidence_refuse(refusal, "SUBJECT_MISMATCH",
                               "the signature is about %.80s and not about %s",
                               json_string_value(text), expected);
    }
    return OK;
}

/* "optional" holds the annotations from `cosign sign -a`; a gate may require them. */
static json_t *details_of(const json_t *payload)
{
    json_t *details = json_object();
    json_t *optional = json_object_get(payload, "optional");

    if (json_is_object(optional)) {
        json_object_set(details, "annotations", optional);
    }
    return details;
}

static enum error verify(const struct evidence_layer *layer, struct bytes signature,
                         struct refusal *refusal)
{
    struct signer signer;
    json_t *payload = NULL, *details;
    enum error error = evidence_signer(layer, layer->content, signature, NULL, &signer, refusal);

    if (error == OK) {
        error = evidence_json(layer->content, "the signed payload", &payload, refusal);
    }
    if (error == OK) {
        error = check_payload(payload, &layer->source->subject, refusal);
    }
    if (error == OK) {
        details = details_of(payload);
        evidence_add(layer, EVIDENCE_COSIGN, &signer, BYTES_NONE, details);
        json_decref(details);
    }
    json_decref(payload);
    return error;
}

enum error evidence_cosign(const struct evidence_layer *layer, struct refusal *refusal)
{
    const json_t *annotations = json_object_get(layer->descriptor, "annotations");
    struct verification_material verification;
    struct evidence_layer inner = *layer;
    json_t *entries = entries_of_annotations(annotations);
    struct buffer signature;
    enum error error;

    material_init(&verification);
    inner.verification = &verification;
    inner.entries = entries;
    digest_of(DIGEST_SHA256, layer->content, &inner.statement);
    buffer_init(&signature, SIGNATURE_MAX);
    error = evidence_base64(json_object_get(annotations, "dev.cosignproject.cosign/signature"),
                            "the annotation dev.cosignproject.cosign/signature", BASE64_STANDARD,
                            &signature, refusal);
    if (error == OK) {
        error = material_of_annotations(annotations, &verification, refusal);
    }
    if (error == OK) {
        error = verify(&inner, buffer_view(&signature), refusal);
    }
    buffer_release(&signature);
    material_release(&verification);
    json_decref(entries);
    return error;
}
