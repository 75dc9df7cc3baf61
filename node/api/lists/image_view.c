#include "node/api/lists/image_view.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/platform.h"
#include "node/api/lists/artifact_files.h"
#include "node/api/lists/chart_version.h"
#include "node/http/handler/image_tags.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/origins.h"

#include <string.h>

#define COMMIT_LABEL   "org.opencontainers.image.revision"
#define LICENSES_LABEL "org.opencontainers.image.licenses"

/* --- platforms -------------------------------------------------------------------------------- */

/* From worst to best. An index may have one platform twice, in two spellings. */
enum fit { FIT_NONE, FIT_ANY, FIT_PLATFORM, FIT_SPELLING };

struct choosing {
    struct bytes wanted; /* Empty: any. */
    json_t *platforms;
    struct digest chosen; /* Algorithm 0: none yet. */
    char platform[PLATFORM_TEXT_MAX + 1];
    enum fit fit; /* How well the chosen image fits the wanted platform. */
};

static enum fit fit_of(struct bytes platform, struct bytes wanted)
{
    struct bytes best = wanted.size > 0 ? wanted : BYTES_LITERAL("linux/amd64");

    if (platform_same(platform, best)) {
        return bytes_equal(platform, best) ? FIT_SPELLING : FIT_PLATFORM;
    }
    return wanted.size > 0 ? FIT_NONE : FIT_ANY;
}

static void visit_platform(void *data, const struct image_manifest *manifest)
{
    struct choosing *choosing = data;
    struct bytes platform = bytes_of_string(manifest->platform);
    enum fit fit = fit_of(platform, choosing->wanted);

    if (manifest->is_index || image_is_attestation(manifest)) {
        return;
    }
    json_array_append_new(choosing->platforms,
                          json_pack("{s:o, s:o, s:I}", "platform", json_of_text_or_null(platform),
                                    "digest", json_of_digest(manifest->digest), "bytes",
                                    (json_int_t)manifest->bytes));
    if (fit > choosing->fit) {
        choosing->chosen = *manifest->digest;
        memcpy(choosing->platform, manifest->platform, platform.size + 1);
        choosing->fit = fit;
    }
}

/* --- layers ----------------------------------------------------------------------------------- */

/* Append the manifest's layers, and note its config. Returns the size of the layers. */
static uint64_t add_layers(struct catalog_txn *txn, struct bytes repository,
                           const struct manifest_record *manifest, json_t *layers,
                           struct digest *config)
{
    struct reference ref;
    uint64_t bytes = 0;

    REFERENCE_FOR_EACH (ref, manifest) {
        if (ref.kind == REFERENCE_CONFIG) {
            *config = ref.digest;
        } else if (ref.kind == REFERENCE_LAYER) {
            uint64_t size = image_reference_size(txn, repository, &ref);

            bytes += size;
            json_array_append_new(layers, json_pack("{s:o, s:I, s:n}", "digest",
                                                    json_of_digest(&ref.digest), "bytes",
                                                    (json_int_t)size, "command"));
        }
    }
    return bytes;
}

/* --- the commit ------------------------------------------------------------------------------- */

static json_t *annotations_of(const struct manifest_record *record)
{
    json_t *annotations =
        json_loadb((const char *)record->annotations.data, record->annotations.size, 0, NULL);

    if (!json_is_object(annotations)) { /* No annotations, or too many to be stored. */
        json_decref(annotations);
        return json_object();
    }
    return annotations;
}

static json_t *commit_of(struct catalog_txn *txn, const struct digest *digest,
                         const struct manifest_record *record, const json_t *annotations)
{
    const char *text = json_member_string(annotations, COMMIT_LABEL);
    struct image_origin origin;
    struct bytes commit;

    if (catalog_commit_of(txn, digest, &commit) == OK) {
        return json_of_text(commit);
    }
    if (origin_read(record->origin, &origin) == OK && origin.parts[FROM_COMMIT].size > 0) {
        return json_of_text(origin.parts[FROM_COMMIT]);
    }
    return text != NULL ? json_string(text) : json_null();
}

json_t *image_view_commit(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, json_t **platforms)
{
    struct choosing choosing = {.fit = FIT_NONE};
    struct manifest_record root, chosen;
    json_t *annotations, *commit, *entry;
    size_t i;

    *platforms = NULL;
    if (catalog_manifest(txn, repository, digest, &root) != OK) {
        return json_null();
    }
    *platforms = json_object();
    choosing.platforms = json_array();
    (void)image_walk(txn, repository, digest, visit_platform, &choosing);
    json_array_foreach(choosing.platforms, i, entry)
    {
        if (json_member_string(entry, "platform") != NULL) {
            json_object_set_new(*platforms, json_member_string(entry, "platform"), json_true());
        }
    }
    if (choosing.chosen.algorithm == 0 ||
        catalog_manifest(txn, repository, &choosing.chosen, &chosen) != OK) {
        choosing.chosen = *digest;
        chosen = root;
    }
    annotations = annotations_of(&root);
    commit = commit_of(txn, &choosing.chosen, &chosen, annotations);
    json_decref(annotations);
    json_decref(choosing.platforms);
    return commit;
}

/* --- the document ----------------------------------------------------------------------------- */

static void describe(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     const struct manifest_record *root, struct choosing *choosing,
                     struct image_view *out)
{
    json_t *annotations = annotations_of(root), *layers = json_array(), *commit;
    struct manifest_record chosen = *root;
    unsigned left = INDEXES_EXAMINED_MAX;
    struct digest tagged;
    uint64_t bytes = 0;

    if (choosing->chosen.algorithm == 0 ||
        catalog_manifest(txn, repository, &choosing->chosen, &chosen) == OK) {
        bytes = add_layers(txn, repository, &chosen, layers, &out->config);
    }
    commit = commit_of(txn, choosing->chosen.algorithm != 0 ? &choosing->chosen : digest, &chosen,
                       annotations);
    out->document =
        json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:o, s:n, s:o}", "repository",
                  json_of_text(repository), "digest", json_of_digest(digest), "media_type",
                  json_of_text(root->media_type), "tags",
                  image_tags_json(txn, repository, digest, &tagged, &left), "annotations",
                  annotations, "platforms", choosing->platforms, "platform",
                  choosing->platform[0] != '\0' ? json_string(choosing->platform) : json_null(),
                  "bytes", (json_int_t)bytes, "layers", layers, "config", "commit", commit);
    json_object_update_new(out->document,
                           json_pack("{s:o, s:s, s:[O*], s:o*}", "type",
                                     json_of_text(artifact_kind(txn, repository, digest)), "kind",
                                     artifact_kind_name(txn, repository, digest), "licenses",
                                     json_object_get(annotations, LICENSES_LABEL), "chart_version",
                                     chart_version_json(txn, repository, digest)));
}

enum error image_view_make(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, struct bytes platform,
                           struct image_view *out, struct reason *why)
{
    struct choosing choosing = {.wanted = platform, .platforms = json_array()};
    struct manifest_record root;
    enum error error = catalog_manifest(txn, repository, digest, &root);

    *out = (struct image_view){.document = NULL};
    if (error == OK) {
        /* Missing parts are skipped. */
        (void)image_walk(txn, repository, digest, visit_platform, &choosing);
        if (platform.size > 0 && choosing.chosen.algorithm == 0) {
            error = fail(why, ERROR_NOT_FOUND, "the image is not for " BYTES_FMT,
                         platform.size > 100 ? 100 : (int)platform.size,
                         (const char *)platform.data);
        }
    }
    if (error != OK) {
        json_decref(choosing.platforms);
        return error;
    }
    describe(txn, repository, digest, &root, &choosing, out);
    return OK;
}

void image_view_release(struct image_view *view)
{
    json_decref(view->document);
    view->document = NULL;
}

/* --- the config ------------------------------------------------------------------------------- */

/* A member of the expected kind, or null. */
static json_t *member_of(const json_t *object, const char *key, json_type type)
{
    json_t *value = json_object_get(object, key);

    return value != NULL && json_typeof(value) == type ? json_incref(value) : json_null();
}

/* {"80/tcp": {}} as ["80/tcp"]. */
static json_t *keys_of(json_t *object)
{
    json_t *keys = json_array(), *value;
    const char *key;

    json_object_foreach(object, key, value)
    {
        json_array_append_new(keys, json_string(key));
    }
    return keys;
}

/* ["PATH=/bin"] as {"PATH": "/bin"}. */
static json_t *variables_of(const json_t *list)
{
    json_t *variables = json_object();
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        const char *text = json_is_string(entry) ? json_string_value(entry) : "";
        const char *value = strchr(text, '=');
        size_t size = value != NULL ? (size_t)(value - text) : strlen(text);

        json_object_setn_new(variables, text, size, json_string(value != NULL ? value + 1 : ""));
    }
    return variables;
}

static json_t *labels_of(const json_t *settings)
{
    json_t *labels = member_of(settings, "Labels", JSON_OBJECT);

    if (json_is_object(labels)) {
        return labels;
    }
    json_decref(labels);
    return json_object();
}

/* "linux/arm64/v8"; null if the config names none. Only it tells that of an image without an
 * index. */
static json_t *platform_in(const json_t *root)
{
    const char *os = json_member_string(root, "os"), *variant = json_member_string(root, "variant");
    const char *architecture = json_member_string(root, "architecture");

    if (os == NULL || architecture == NULL || os[0] == '\0' || architecture[0] == '\0') {
        return json_null();
    }
    return json_sprintf("%s/%s%s%s", os, architecture, variant != NULL ? "/" : "",
                        variant != NULL ? variant : "");
}

json_t *image_config_platform(struct bytes config)
{
    json_t *root, *platform;

    if (json_parse_foreign(config, IMAGE_CONFIG_MAX, IMAGE_CONFIG_VALUES_MAX, &root, NULL) != OK) {
        return json_null();
    }
    platform = platform_in(root);
    json_decref(root);
    return platform;
}

/* Add commands to the layers, from the history entries that created one. */
static void add_commands(const json_t *layers, const json_t *history)
{
    const json_t *entry;
    size_t i, k = 0;

    json_array_foreach(history, i, entry)
    {
        const char *command = json_member_string(entry, "created_by");

        if (json_is_true(json_object_get(entry, "empty_layer"))) {
            continue;
        }
        if (command != NULL && k < json_array_size(layers)) {
            json_object_set_new(json_array_get(layers, k), "command", json_string(command));
        }
        k++;
    }
}

void image_view_add_config(struct image_view *view, struct bytes config)
{
    const bool is_model =
        bytes_equal_string(json_member_bytes(view->document, "kind"), ARTIFACT_MODEL);
    const json_t *settings;
    const char *commit;
    json_t *root = NULL, *labels;

    if (json_parse_foreign(config, IMAGE_CONFIG_MAX, IMAGE_CONFIG_VALUES_MAX, &root, NULL) != OK) {
        return;
    }
    if (is_model) {
        model_licenses_add(root, json_object_get(view->document, "licenses"));
    }
    /* The config of a chart or another artifact has no rootfs, but that of Docker's models has. */
    if (is_model || !json_is_object(json_object_get(root, "rootfs"))) {
        json_decref(root);
        return;
    }
    settings = json_object_get(root, "config");
    labels = labels_of(settings);
    commit = json_member_string(labels, COMMIT_LABEL);
    if (commit != NULL && json_is_null(json_object_get(view->document, "commit"))) {
        json_object_set_new(view->document, "commit", json_string(commit));
    }
    add_commands(json_object_get(view->document, "layers"), json_object_get(root, "history"));
    json_object_set_new(view->document, "config",
                        json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "platform",
                                  platform_in(root), "created",
                                  member_of(root, "created", JSON_STRING), "user",
                                  member_of(settings, "User", JSON_STRING), "entrypoint",
                                  member_of(settings, "Entrypoint", JSON_ARRAY), "command",
                                  member_of(settings, "Cmd", JSON_ARRAY), "directory",
                                  member_of(settings, "WorkingDir", JSON_STRING), "environment",
                                  variables_of(json_object_get(settings, "Env")), "ports",
                                  keys_of(json_object_get(settings, "ExposedPorts")), "volumes",
                                  keys_of(json_object_get(settings, "Volumes")), "labels", labels));
    json_decref(root);
}
