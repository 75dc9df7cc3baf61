#include "promotion/evidence/bundle.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evidence/common.h"
#include "promotion/evidence/dsse.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/log_body.h"
#include "promotion/evidence/material.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

/* Sigstore bundles 0.1 to 0.3 in JSON: a DSSE envelope, or a signature over the manifest itself. */

constexpr int SIGNATURE_MAX = 1024;
#define FIRST_VERSION "application/vnd.dev.sigstore.bundle+json;version=0.1"

/* Identify the statement by key and manifest: anyone can turn one valid ECDSA signature into
 * another, so its bytes identify nothing. */
static void name_statement(const struct signer *signer, const struct digest *subject,
                           struct digest *out)
{
    struct buffer text;

    buffer_init(&text, 256);
    pack_digest(&text, &signer->key);
    pack_digest(&text, subject);
    digest_of(DIGEST_SHA256, buffer_view(&text), out);
    buffer_release(&text);
}

static enum error verify_message(const struct evidence_layer *layer, const json_t *message,
                                 struct refusal *refusal)
{
    const json_t *hint = json_object_get(message, "messageDigest");
    struct evidence_layer stated = *layer;
    struct buffer signature, subject;
    struct signer signer;
    json_t *details = json_object();
    enum error error;

    buffer_init(&signature, SIGNATURE_MAX);
    buffer_init(&subject, (size_t)4 * 1024 * 1024);
    error = evidence_base64(json_object_get(message, "signature"), "the signature", BASE64_STANDARD,
                            &signature, refusal);
    if (error == OK) {
        error = evidence_fetch(layer->source, &layer->source->subject, subject.limit, &subject,
                               refusal);
    }
    if (error == OK && hint != NULL && !hash_output_matches(hint, buffer_view(&subject))) {
        error = evidence_refuse(refusal, "SUBJECT_MISMATCH",
                                "the bundle's messageDigest is not that of this manifest");
    }
    if (error == OK) {
        error = evidence_signer(layer, buffer_view(&subject), buffer_view(&signature), NULL,
                                &signer, refusal);
    }
    if (error == OK) {
        name_statement(&signer, &layer->source->subject, &stated.statement);
        evidence_add(&stated, EVIDENCE_BUNDLE_MESSAGE, &signer, BYTES_NONE, details);
    }
    json_decref(details);
    buffer_release(&signature);
    buffer_release(&subject);
    return error;
}

static bool is_bundle(const json_t *bundle)
{
    static const char *const types[] = {"application/vnd.dev.sigstore.bundle.v0.3+json",
                                        "application/vnd.dev.sigstore.bundle+json;version=0.3",
                                        "application/vnd.dev.sigstore.bundle+json;version=0.2",
                                        FIRST_VERSION};
    const char *type = json_member_string(bundle, "mediaType");

    for (size_t i = 0; type != NULL && i < sizeof types / sizeof types[0]; i++) {
        if (strcmp(type, types[i]) == 0) {
            return true;
        }
    }
    return false;
}

static enum error verify_content(const struct evidence_layer *layer, const json_t *bundle,
                                 struct refusal *refusal)
{
    json_t *envelope = json_object_get(bundle, "dsseEnvelope");
    const json_t *message = json_object_get(bundle, "messageSignature");

    if (!is_bundle(bundle)) {
        return evidence_refuse(refusal, "FORMAT_UNSUPPORTED",
                               "the bundle's mediaType must be that of version 0.1, 0.2 or 0.3");
    }
    if ((envelope == NULL) == (message == NULL)) {
        return evidence_refuse(refusal, "PAYLOAD_INVALID",
                               "the bundle must have either a dsseEnvelope or a messageSignature");
    }
    return envelope != NULL ? evidence_dsse(layer, envelope, EVIDENCE_BUNDLE_DSSE, refusal)
                            : verify_message(layer, message, refusal);
}

enum error evidence_bundle(const struct evidence_layer *layer, struct refusal *refusal)
{
    const json_t *material;
    struct verification_material verification;
    struct evidence_layer inner = *layer;
    json_t *bundle = NULL;
    enum error error = evidence_envelope_json(layer->content, "the bundle", &bundle, refusal);

    material_init(&verification);
    inner.verification = &verification;
    inner.envelope = bundle;
    if (error == OK) {
        material = json_object_get(bundle, "verificationMaterial");
        inner.entries = json_object_get(material, "tlogEntries");
        verification.needs_proofs =
            !bytes_equal_string(json_member_bytes(bundle, "mediaType"), FIRST_VERSION);
        error = material_of_bundle(material, &verification, refusal);
    }
    if (error == OK) {
        error = verify_content(&inner, bundle, refusal);
    }
    material_release(&verification);
    json_decref(bundle);
    return error;
}
