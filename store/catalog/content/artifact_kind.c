#include "store/catalog/content/artifact_kind.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"

#include <string.h>
#include <strings.h>

static bool is_index(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_MANIFEST) {
            return true;
        }
    }
    return false;
}

static struct bytes type_of_name(struct bytes name)
{
    return bytes_equal_string(name, "chart") ? BYTES_LITERAL(ARTIFACT_CHART) : name;
}

struct bytes artifact_kind(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest)
{
    struct manifest_record manifest;

    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return BYTES_NONE;
    }
    if ((manifest.artifact_type.size == 0 && is_index(&manifest)) ||
        manifest_is_runnable(&manifest)) {
        return BYTES_LITERAL(ARTIFACT_IMAGE);
    }
    return manifest.artifact_type;
}

const char *artifact_kind_name(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *digest)
{
    const struct bytes type = artifact_kind(txn, repository, digest);
    struct manifest_record manifest;

    if (bytes_equal_string(type, ARTIFACT_IMAGE)) {
        return ARTIFACT_IMAGE;
    }
    if (bytes_equal_string(type, ARTIFACT_CHART)) {
        return "chart";
    }
    return catalog_manifest(txn, repository, digest, &manifest) == OK &&
                   artifact_is_taken_as(&manifest, BYTES_LITERAL(ARTIFACT_MODEL)) &&
                   !artifact_may_run(&manifest)
               ? ARTIFACT_MODEL
               : "artifact";
}

bool artifact_is_of_kind(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, struct bytes name)
{
    struct manifest_record manifest;

    if (bytes_equal_string(name, ARTIFACT_IMAGE)) {
        return bytes_equal(artifact_kind(txn, repository, digest), name);
    }
    if (bytes_equal_string(name, ARTIFACT_MODEL) && catalog_level(txn) >= LEVEL_12) {
        return bytes_equal_string(name, artifact_kind_name(txn, repository, digest));
    }
    return catalog_manifest(txn, repository, digest, &manifest) == OK &&
           bytes_equal(manifest.artifact_type, type_of_name(name));
}

bool artifact_may_run(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_CONFIG && reference.is_runnable) {
            return true;
        }
    }
    /* The references of a manifest from an early release may lack that mark. */
    return bytes_equal_string(manifest->artifact_type, ARTIFACT_OCI_IMAGE) ||
           bytes_equal_string(manifest->artifact_type, ARTIFACT_DOCKER_IMAGE);
}

/* Annotations are JSON objects, so their notes differ from those of types. */
uint64_t artifact_type_note(struct bytes type)
{
    return reference_note(type);
}

bool artifact_is_chart_part(const char *media_type)
{
    return strcmp(media_type, ARTIFACT_CHART) == 0 ||
           strcmp(media_type, "application/vnd.cncf.helm.chart.content.v1.tar+gzip") == 0;
}

bool artifact_is_deployable_part(struct bytes media_type)
{
    return bytes_equal_string(media_type, "application/wasm") ||
           bytes_ends_with(media_type, BYTES_LITERAL("+wasm")) ||
           bytes_starts_with(media_type, BYTES_LITERAL("application/vnd.cncf.flux.content."));
}

bool artifact_is_model_file(const char *path)
{
    static const char *const endings[] = {
        ".safetensors", ".gguf",   ".onnx",    ".pt",  ".pth",    ".ckpt",  ".h5",
        ".keras",       ".tflite", ".mlmodel", ".pkl", ".pickle", ".joblib"};
    const char *ending = strrchr(path, '.');

    if (ending == NULL) {
        return false;
    }
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        if (strcasecmp(ending, endings[i]) == 0) {
            return true;
        }
    }
    /* Firmware has this ending too, so it needs a name such as pytorch_model.bin. */
    return strcasecmp(ending, ".bin") == 0 && strcasestr(path, "model") != NULL;
}

static bool has_type(const struct manifest_record *manifest, struct bytes type)
{
    uint64_t note = artifact_type_note(type);
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.note == note) {
            return true;
        }
    }
    return bytes_equal(manifest->artifact_type, type);
}

bool artifact_is_taken_as(const struct manifest_record *manifest, struct bytes name)
{
    static const char *const of_models[] = {ARTIFACT_MODEL,
                                            "application/vnd.cncf.model.manifest.v1+json",
                                            "application/vnd.cncf.model.config.v1+json",
                                            "application/vnd.cnai.model.config.v1+json",
                                            "application/vnd.kitops.modelkit.config.v1+json",
                                            "application/vnd.docker.ai.model.config.v0.1+json",
                                            "application/vnd.docker.ai.model.config.v0.2+json",
                                            "application/x-mlmodel"};

    if (!bytes_equal_string(name, ARTIFACT_MODEL)) {
        return has_type(manifest, type_of_name(name));
    }
    for (size_t i = 0; i < sizeof of_models / sizeof of_models[0]; i++) {
        if (has_type(manifest, bytes_of_string(of_models[i]))) {
            return true;
        }
    }
    return false;
}

bool artifact_has_unknown_config(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_CONFIG) {
            return reference.note == 0 && !artifact_may_run(manifest);
        }
    }
    return false;
}
