#include "node/api/lists/attached.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/api/signature_check.h"
#include "node/http/exchange.h"
#include "promotion/evidence/document.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/reading.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/scans/scans.h"

#include <string.h>

constexpr int SUBJECTS_MAX = 64;
/* The layers of one manifest are limited, because each is compared with all listed ones. */
constexpr int LAYERS_MAX = 1000;

/* --- from the catalog ------------------------------------------------------------------------- */

struct search {
    struct catalog_txn *txn;
    struct bytes repository, platform;
    struct digest trust;
    bool can_check; /* The pipeline has a key or a root for signatures. */
    uint64_t now_ms;
    size_t n_subjects;
    struct attached *out;
};

static bool has_room(struct attached *attached, const json_t *list)
{
    bool is_full = json_array_size(list) == ATTACHED_MAX;

    attached->is_cut = attached->is_cut || is_full;
    return !is_full;
}

static json_t *about_json(const struct image_manifest *subject)
{
    return json_pack("{s:o, s:o}", "subject", json_of_digest(subject->digest), "platform",
                     subject->platform[0] != '\0' ? json_of_text(bytes_of_string(subject->platform))
                                                  : json_null());
}

static json_t *manifest_json(const struct image_manifest *subject, const struct findings *findings,
                             const struct digest *digest, bool can_check)
{
    json_t *manifest = about_json(subject), *signed_layers = json_array();

    json_object_set_new(manifest, "manifest", json_of_digest(digest));
    json_object_set_new(manifest, "signed", signed_layers);
    for (size_t i = 0; i < findings->n_facts; i++) {
        const struct evidence_fact *fact = &findings->facts[i];

        if (fact->signer.size > 0 && digest_equal(&fact->evidence, digest)) {
            json_array_append_new(signed_layers,
                                  json_pack("{s:o, s:o, s:{s:o, s:o}}", "layer",
                                            json_of_digest(&fact->blob), "type",
                                            json_of_text(fact->predicate_type), "signer", "name",
                                            json_of_text(fact->signer), "identity",
                                            json_of_text_or_null(fact->identity)));
        }
    }
    for (size_t i = 0; i < findings->n_refusals; i++) {
        if (digest_equal(&findings->refusals[i].evidence, digest)) {
            json_object_set_new(manifest, "refusal", json_of_text(findings->refusals[i].text));
            if (signature_is_unchecked(can_check, findings->refusals[i].code)) {
                json_object_set_new(manifest, "is_unchecked", json_true());
            }
        }
    }
    return manifest;
}

static void add_scanned(const struct search *search, const struct image_manifest *subject)
{
    char digest[DIGEST_TEXT_MAX];
    struct scan_record row;

    digest_format(subject->digest, digest);
    SCAN_FOR_EACH(row, search->txn, subject->digest)
    {
        struct digest report;

        if (row.has_result && row.result.n_packages > 0 &&
            scan_text_report(row.result.details, &report) &&
            has_room(search->out, search->out->list)) {
            json_t *entry = about_json(subject);

            json_object_update_new(
                entry, json_pack("{s:o, s:s, s:o, s:s, s:[]}", "id",
                                 json_sprintf(BYTES_FMT "@%s", BYTES_ARG(row.scanner), digest),
                                 "kind", "sbom", "scanner", json_of_text(row.scanner), "state",
                                 "scanned", "signers"));
            json_array_append_new(search->out->list, entry);
        }
    }
}

static void add_reports(const struct findings *findings, json_t *reports)
{
    char layer[DIGEST_TEXT_MAX];
    struct digest blob;

    for (size_t i = 0; i < findings->n_facts; i++) {
        const struct evidence_fact *fact = &findings->facts[i];

        if (scan_text_has_findings(fact->details) && scan_text_report(fact->details, &blob)) {
            digest_format(&fact->blob, layer);
            json_object_set_new(reports, layer, json_of_digest(&blob));
        }
    }
}

static void visit_subject(void *data, const struct image_manifest *subject)
{
    struct search *search = data;
    struct findings findings;

    if (image_is_attestation(subject) ||
        (subject->platform[0] != '\0' && search->platform.size > 0 &&
         !bytes_equal_string(search->platform, subject->platform))) {
        return;
    }
    if (++search->n_subjects > SUBJECTS_MAX) {
        search->out->is_cut = true;
        return;
    }
    findings_load(search->txn, search->repository, subject->digest, subject->index, &search->trust,
                  search->now_ms, &findings);
    for (size_t i = 0; i < findings.n_attached && has_room(search->out, search->out->manifests);
         i++) {
        json_array_append_new(
            search->out->manifests,
            manifest_json(subject, &findings, &findings.attached[i], search->can_check));
    }
    add_reports(&findings, search->out->reports);
    findings_release(&findings);
    add_scanned(search, subject);
}

void attached_find(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                   struct bytes platform, uint64_t now_ms, struct attached *out)
{
    struct search search = {
        .txn = txn, .repository = repository, .platform = platform, .now_ms = now_ms, .out = out};
    struct pipeline *pipeline = NULL;

    *out = (struct attached){
        .manifests = json_array(), .list = json_array(), .reports = json_object()};
    (void)repository_stage(txn, repository, &pipeline);
    if (pipeline != NULL && pipeline->trust != NULL) {
        search.trust = pipeline->trust_revision;
        search.can_check = signature_can_be_checked(pipeline->trust);
    } else {
        digest_of(DIGEST_SHA256, BYTES_LITERAL("no keys"), &search.trust);
    }
    pipeline_release(pipeline);
    if (!image_walk_present(txn, repository, root, visit_subject, &search)) {
        out->is_cut = true;
    }
}

void attached_release(struct attached *attached)
{
    json_decref(attached->manifests);
    json_decref(attached->list);
    json_decref(attached->reports);
}

/* --- from the manifests ----------------------------------------------------------------------- */

static const char *short_member(const json_t *object, const char *key)
{
    return json_member_bytes(object, key).size <= READING_TEXT_MAX ? json_member_string(object, key)
                                                                   : NULL;
}

/* `oras attach` puts a document's type into the manifest, and an archive's type into the layer. */
static const char *media_type_of(const json_t *document, const json_t *layer)
{
    const char *own = short_member(layer, "mediaType"), *kind;
    const char *artifact = short_member(document, "artifactType");

    own = own != NULL ? own : "";
    kind = reading_kind(own);
    if (artifact == NULL &&
        document_is_sbom(short_member(json_object_get(document, "config"), "mediaType"))) {
        artifact = short_member(json_object_get(document, "config"), "mediaType");
    }
    return artifact != NULL && kind != NULL && strcmp(kind, "other") == 0 ? artifact : own;
}

/* The predicate type that cosign or BuildKit announce for an envelope; NULL: none. cosign 3.0
 * announces every bundle as a signature, so only the content tells whether it is one. */
static const char *announced_type(const json_t *document, const json_t *layer)
{
    const json_t *notes = json_object_get(layer, "annotations");
    const char *type = short_member(notes, "predicateType"), *kind;

    type = type != NULL ? type : short_member(notes, "in-toto.io/predicate-type");
    if (type != NULL) {
        return type;
    }
    type =
        short_member(json_object_get(document, "annotations"), "dev.sigstore.bundle.predicateType");
    kind = type != NULL ? reading_kind(type) : NULL;
    return kind != NULL && strcmp(kind, "signature") != 0 ? type : NULL;
}

static json_t *layer_json(const json_t *manifest, const json_t *document, const json_t *layer)
{
    const char *media_type = media_type_of(document, layer), *kind = reading_kind(media_type);
    const char *type = kind == NULL ? announced_type(document, layer) : NULL, *state;
    bool is_signed = kind != NULL ? strcmp(kind, "signature") == 0
                                  : strcmp(media_type, "application/vnd.in-toto+json") != 0;
    json_t *id = json_object_get(layer, "digest"), *signers = json_array(), *fact;
    json_t *refusal = json_object_get(manifest, "refusal");
    size_t i;

    json_array_foreach(json_object_get(manifest, "signed"), i, fact)
    {
        if (json_equal(json_object_get(fact, "layer"), id)) {
            json_array_append(signers, json_object_get(fact, "signer"));
            if (kind == NULL) { /* What was signed counts, not what was announced. */
                type = json_member_bytes(fact, "type").size > 0 ? json_member_string(fact, "type")
                                                                : NULL;
            }
        }
    }
    if (json_array_size(signers) > 0) {
        state = "verified";
        refusal = NULL;
    } else {
        state = refusal != NULL ? "refused" : is_signed ? "not verified" : "unsigned";
    }
    return json_pack("{s:O, s:s?, s:s, s:s*, s:I, s:O, s:O, s:O, s:s, s:o, s:O*, s:O*}", "id", id,
                     "kind", type != NULL ? reading_kind(type) : kind, "media_type", media_type,
                     "type", type, "bytes", (json_int_t)json_member_int(layer, "size", 0),
                     "manifest", json_object_get(manifest, "manifest"), "subject",
                     json_object_get(manifest, "subject"), "platform",
                     json_object_get(manifest, "platform"), "state", state, "signers", signers,
                     "refusal", refusal, "is_unchecked",
                     refusal != NULL ? json_object_get(manifest, "is_unchecked") : NULL);
}

/* cosign's signatures of one image are layers with the same digest. */
static bool is_listed(const json_t *list, const json_t *manifest, const json_t *layer)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (json_equal(json_object_get(entry, "id"), json_object_get(layer, "digest")) &&
            json_equal(json_object_get(entry, "manifest"), json_object_get(manifest, "manifest"))) {
            return true;
        }
    }
    return false;
}

void attached_add_layers(struct attached *attached, const json_t *manifest, struct bytes content)
{
    json_t *document, *layer;
    struct digest digest;
    size_t i;

    if (json_parse(content, MANIFEST_SIZE_MAX, &document, NULL) != OK) {
        attached->is_cut = true;
        return;
    }
    json_array_foreach(json_object_get(document, "layers"), i, layer)
    {
        if (i == LAYERS_MAX || !has_room(attached, attached->list)) {
            attached->is_cut = true;
            break;
        }
        if (digest_parse(json_member_bytes(layer, "digest"), &digest) == OK &&
            !is_listed(attached->list, manifest, layer)) {
            json_array_append_new(attached->list, layer_json(manifest, document, layer));
        }
    }
    json_decref(document);
}
