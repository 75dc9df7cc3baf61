#include "promotion/evidence/evidence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/bundle.h"
#include "promotion/evidence/common.h"
#include "promotion/evidence/cose.h"
#include "promotion/evidence/cosign.h"
#include "promotion/evidence/document.h"
#include "promotion/evidence/dsse.h"
#include "promotion/evidence/jws.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/scan_statement.h"

/* The media type of a layer selects its reader; each type has one row here. */

constexpr size_t MANIFEST_MAX = 4 * 1024 * 1024;

typedef enum error (*layer_reader)(const struct evidence_layer *layer, struct refusal *refusal);

static const struct {
    const char *media_type;
    layer_reader read;
} readers[] = {
    {"application/vnd.dev.cosign.simplesigning.v1+json", evidence_cosign},
    {"application/vnd.dsse.envelope.v1+json", evidence_attestation},
    {"application/vnd.dev.sigstore.bundle.v0.3+json", evidence_bundle},
    {"application/vnd.dev.sigstore.bundle+json;version=0.3", evidence_bundle},
    {"application/vnd.dev.sigstore.bundle+json;version=0.2", evidence_bundle},
    {"application/vnd.dev.sigstore.bundle+json;version=0.1", evidence_bundle},
    {"application/jose+json", evidence_jws},
    {"application/cose", evidence_cose},
    /* in-toto's names for envelopes, such as "application/vnd.in-toto.spdx+dsse". */
    {"application/vnd.in-toto*+dsse", evidence_attestation},
    {"application/vnd.in-toto+json", evidence_statement},
};

static void add_refusal(struct evidence_facts *out, const struct digest *evidence,
                        const struct refusal *refusal)
{
    /* More refusals are of no use, and anyone can cause any number of them. */
    if (out->n_refused >= EVIDENCE_SIGNATURES_MAX) {
        return;
    }
    out->refused = memory_resize_array(out->refused, out->n_refused + 1, sizeof *out->refused);
    out->refused[out->n_refused].evidence = *evidence;
    out->refused[out->n_refused].claim = out->claim;
    out->refused[out->n_refused].report = out->report;
    out->refused[out->n_refused++].refusal = *refusal;
}

static enum error check_annotations(const json_t *annotations, struct refusal *refusal)
{
    json_t *member = (json_t *)(uintptr_t)annotations, *value;
    const char *key;
    size_t size = 0;

    if (annotations == NULL) {
        return OK;
    }
    json_object_foreach(member, key, value)
    {
        size += strlen(key) + json_string_length(value);
    }
    if (!json_is_object(annotations) || size > EVIDENCE_ANNOTATIONS_MAX) {
        return evidence_refuse(refusal, "EVIDENCE_TOO_LARGE",
                               "annotations of a layer must be an object of at most %zu bytes",
                               EVIDENCE_ANNOTATIONS_MAX);
    }
    return OK;
}

static bool may_hold_report(layer_reader read)
{
    return read == evidence_attestation || read == evidence_bundle;
}

static enum error read_layer(struct evidence_layer *layer, layer_reader read,
                             struct refusal *refusal)
{
    const json_t *digest = json_object_get(layer->descriptor, "digest");
    int64_t size = json_member_int(layer->descriptor, "size", -1);
    size_t max = may_hold_report(read) ? EVIDENCE_ENVELOPE_MAX : EVIDENCE_BLOB_MAX;
    struct buffer content;
    enum error error;

    buffer_init(&content, max);
    error = check_annotations(json_object_get(layer->descriptor, "annotations"), refusal);
    if (error == OK &&
        (!json_is_string(digest) || digest_parse(json_bytes(digest), &layer->blob) != OK)) {
        error =
            evidence_refuse(refusal, "PAYLOAD_INVALID", "a layer of the evidence has no digest");
    }
    if (error == OK && size > (int64_t)max && may_hold_report(read)) {
        error = evidence_refuse_large_statement(refusal);
    }
    if (error == OK && (size < 0 || size > (int64_t)max)) {
        error = evidence_refuse(refusal, "EVIDENCE_TOO_LARGE",
                                "a layer of evidence has at most %zu bytes", max);
    }
    if (error == OK) {
        error = evidence_fetch(layer->source, &layer->blob, (size_t)size, &content, refusal);
    }
    if (error == OK) {
        layer->content = buffer_view(&content);
        layer->memory = &content;
        error = read(layer, refusal);
        layer->memory = NULL;
    }
    buffer_release(&content);
    return error;
}

/* A referrer names its subject. Evidence for another digest does not count. */
static enum error check_referrer(const json_t *manifest, const struct digest *subject,
                                 struct refusal *refusal)
{
    const json_t *referrer = json_object_get(manifest, "subject");
    const char *text = json_string_value(json_object_get(referrer, "digest"));
    struct digest digest;

    if (referrer == NULL) {
        return OK;
    }
    if (text == NULL || digest_parse(bytes_of_string(text), &digest) != OK ||
        !digest_equal(&digest, subject)) {
        return evidence_refuse(refusal, "SUBJECT_MISMATCH",
                               "the manifest refers to another digest");
    }
    return OK;
}

static layer_reader reader_of(const char *type)
{
    for (size_t i = 0; type != NULL && i < sizeof readers / sizeof readers[0]; i++) {
        if (wildcard_matches(readers[i].media_type, type)) {
            return readers[i].read;
        }
    }
    return document_is_sbom(type) ? evidence_document : NULL;
}

/* The types that `oras attach` gives to any file. */
static bool is_plain(const char *type)
{
    static const char *const types[] = {"application/vnd.oci.image.layer.v1.tar",
                                        "application/octet-stream", "application/json"};

    for (size_t i = 0; type != NULL && i < sizeof types / sizeof types[0]; i++) {
        if (strcmp(types[i], type) == 0) {
            return true;
        }
    }
    return false;
}

/* The reader of a layer, and the media type that selected it; NULL if the layer is not evidence.
 * `oras attach --artifact-type` puts a document's type into the manifest (older versions: into its
 * config), and an archive's type into the layer. */
static layer_reader find_reader(const json_t *manifest, const json_t *layer, const char **type)
{
    const char *of_manifest = json_member_string(manifest, "artifactType");
    layer_reader read;

    if (of_manifest == NULL) {
        of_manifest = json_member_string(json_object_get(manifest, "config"), "mediaType");
    }
    *type = json_member_string(layer, "mediaType");
    read = reader_of(*type);
    if (read == NULL && document_is_sbom(of_manifest) &&
        (is_plain(*type) || json_array_size(json_object_get(manifest, "layers")) == 1)) {
        *type = of_manifest;
        read = evidence_document;
    }
    return read;
}

/* The media type says what a signature or a plain SBOM is. For an envelope, its reader does. */
static void note_claim(layer_reader read, const char *media_type, struct evidence_claim *out)
{
    *out = (struct evidence_claim){.is_known = read == evidence_cosign || read == evidence_jws ||
                                               read == evidence_cose || read == evidence_document};
    if (read == evidence_document) {
        payload_set_claim(bytes_of_string(media_type), out);
    }
}

/* Nobody has read a layer that is too large, so only the hints of cosign and Sigstore's clients can
 * show that it is no scan report. */
static void note_too_large(const json_t *manifest, const struct evidence_layer *layer)
{
    struct bytes type =
        json_member_bytes(json_object_get(layer->descriptor, "annotations"), "predicateType");

    if (type.size == 0) {
        type = json_member_bytes(json_object_get(manifest, "annotations"),
                                 "dev.sigstore.bundle.predicateType");
    }
    if (type.size == 0 || scan_statement_is_type(type)) {
        layer->out->report.layer = layer->blob;
    }
}

/* An index by BuildKit has attestations for each of its images. */
static bool is_about_another(layer_reader read, const struct refusal *refusal)
{
    return read == evidence_statement && strcmp(refusal->code, "SUBJECT_MISMATCH") == 0;
}

enum error evidence_verify(const struct evidence_source *source, const struct trust *trust,
                           struct evidence_facts *out, struct reason *why)
{
    struct refusal refusal = {.code = "PAYLOAD_INVALID"};
    json_t *manifest, *descriptor;
    size_t i, n_read = 0;
    enum error error = json_parse(source->manifest, MANIFEST_MAX, &manifest, &refusal.why);

    out->claim.is_known = false;
    out->report = (struct refused_report){};
    if (error != OK) {
        reason_prefix(&refusal.why, "the manifest of the evidence");
        add_refusal(out, &source->evidence, &refusal);
        return OK;
    }
    json_array_foreach(json_object_get(manifest, "layers"), i, descriptor)
    {
        struct evidence_layer layer = {
            .source = source, .trust = trust, .out = out, .descriptor = descriptor};
        const char *type;
        layer_reader read = find_reader(manifest, descriptor, &type);

        if (read == NULL) {
            continue;
        }
        layer.media_type = bytes_of_string(type);
        note_claim(read, type, &out->claim);
        out->report = (struct refused_report){};
        n_read++;
        error = check_referrer(manifest, &source->subject, &refusal);
        error = error == OK ? read_layer(&layer, read, &refusal) : error;
        if (error == ERROR_DENIED && may_hold_report(read) && !out->claim.is_known &&
            strcmp(refusal.code, "EVIDENCE_TOO_LARGE") == 0) {
            note_too_large(manifest, &layer);
        }
        if (error == ERROR_DENIED && !is_about_another(read, &refusal)) {
            add_refusal(out, &source->evidence, &refusal);
        } else if (error != OK && error != ERROR_DENIED) {
            if (why != NULL) {
                *why = refusal.why;
            }
            break;
        }
        /* Continue with the next layer, even after a refusal. */
        error = OK;
    }
    json_decref(manifest);
    return error != OK || n_read > 0
               ? error
               : fail(why, ERROR_UNSUPPORTED, "the manifest holds no signature or attestation");
}
