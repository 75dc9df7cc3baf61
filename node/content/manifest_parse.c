#include "node/content/manifest_parse.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/http/exchange.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/repositories/manifest_commands.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

enum manifest_kind { KIND_IMAGE, KIND_INDEX, KIND_ARTIFACT };

static const struct {
    const char *media_type;
    enum manifest_kind kind;
} kinds[] = {
    {"application/vnd.oci.image.manifest.v1+json", KIND_IMAGE},
    {"application/vnd.oci.image.index.v1+json", KIND_INDEX},
    {"application/vnd.docker.distribution.manifest.v2+json", KIND_IMAGE},
    {"application/vnd.docker.distribution.manifest.list.v2+json", KIND_INDEX},
    {"application/vnd.oci.artifact.manifest.v1+json", KIND_ARTIFACT},
};

/* Clients need not push layers of these types if the descriptor has urls, since they can be fetched
 * there. */
static const char *const external_types[] = {
    "application/vnd.oci.image.layer.nondistributable.v1.tar",
    "application/vnd.oci.image.layer.nondistributable.v1.tar+gzip",
    "application/vnd.oci.image.layer.nondistributable.v1.tar+zstd",
    "application/vnd.docker.image.rootfs.foreign.diff.tar",
    "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip",
};

/* Config and layer types that some engine accepts in an image; an entry that ends with a dot
 * matches as a prefix. Docker pulls images with layers of any of these types. */
static const char *const runnable_types[] = {
    "application/vnd.oci.image.",
    "application/vnd.docker.",
    "application/octet-stream",
    "application/json",
    "text/html",
};

static bool find_kind(struct bytes media_type, enum manifest_kind *kind)
{
    size_t i;

    for (i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (bytes_equal_string(media_type, kinds[i].media_type)) {
            *kind = kinds[i].kind;
            return true;
        }
    }
    return false;
}

bool media_type_is_manifest(struct bytes media_type)
{
    enum manifest_kind kind;

    return find_kind(media_type, &kind);
}

/* Is the content of a descriptor available elsewhere, so that this registry need not have it? */
static bool is_external(const json_t *descriptor, const char *media_type)
{
    size_t i;

    if (json_array_size(json_object_get(descriptor, "urls")) == 0) {
        return false;
    }
    for (i = 0; i < sizeof external_types / sizeof external_types[0]; i++) {
        if (strcmp(media_type, external_types[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_runnable(const char *media_type)
{
    size_t i;

    for (i = 0; i < sizeof runnable_types / sizeof runnable_types[0]; i++) {
        const char *type = runnable_types[i];
        size_t size = strlen(type);

        if (strncasecmp(media_type, type, size) == 0 &&
            (type[size - 1] == '.' || media_type[size] == '\0')) {
            return true;
        }
    }
    return false;
}

/* --- members ---------------------------------------------------------------------------------- */

/* Members of manifests, descriptors and platforms. */
static const char *const member_names[] = {
    "schemaVersion", "mediaType", "artifactType", "config", "layers",       "manifests",
    "blobs",         "fsLayers",  "subject",      "digest", "size",         "urls",
    "annotations",   "data",      "platform",     "os",     "architecture", "variant",
};

/* The next letter in lower case, folded as Go does: the long s is an s, and the Kelvin sign a k. */
static int next_letter(const char **text)
{
    static const char long_s[] = "\xc5\xbf", kelvin[] = "\xe2\x84\xaa";
    const char *at = *text;

    if (at[0] == long_s[0] && at[1] == long_s[1]) {
        *text += 2;
        return 's';
    }
    if (at[0] == kelvin[0] && at[1] == kelvin[1] && at[2] == kelvin[2]) {
        *text += 3;
        return 'k';
    }
    *text += 1;
    return *at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at;
}

static bool looks_like(const char *key, const char *name)
{
    while (*key != '\0' && *name != '\0') {
        if (next_letter(&key) != next_letter(&name)) {
            return false;
        }
    }
    return *key == *name;
}

/* Clients in Go accept "Layers" for "layers", and use the last of both: they would run content that
 * no gate saw. */
static enum error check_names(const json_t *object, struct reason *why)
{
    const char *key;
    json_t *value;
    size_t i;

    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        for (i = 0; i < sizeof member_names / sizeof member_names[0]; i++) {
            if (looks_like(key, member_names[i]) && strcmp(key, member_names[i]) != 0) {
                return fail(why, ERROR_MANIFEST_INVALID,
                            "some clients would read \"%s\" as \"%s\": use that spelling", key,
                            member_names[i]);
            }
        }
    }
    return OK;
}

/* Printable ASCII with a slash inside, and no space before the parameters: "text/plain;
 * charset=utf-8". */
static bool is_media_type(const char *text)
{
    const char *slash = strchr(text, '/');
    size_t i;

    for (i = 0; text[i] != '\0'; i++) {
        if (text[i] < 0x20 || text[i] >= 0x7f || i == MEDIA_TYPE_MAX) {
            return false;
        }
    }
    return slash != NULL && slash != text && slash[1] != '\0' &&
           strcspn(text, " ") >= strcspn(text, ";");
}

/* Read an optional member, which may be missing, or null as some clients write it; out is then
 * "". */
static enum error read_media_type(const json_t *object, const char *key, char out[],
                                  struct reason *why)
{
    const json_t *value = json_object_get(object, key);

    out[0] = '\0';
    if (value == NULL || json_is_null(value) ||
        (json_is_string(value) && json_string_length(value) == 0)) {
        return OK;
    }
    if (!json_is_string(value) || !is_media_type(json_string_value(value))) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s is not a media type", key);
    }
    memcpy(out, json_string_value(value), json_string_length(value) + 1);
    return OK;
}

/* where: its position, for messages: "layers[3]". */
static enum error read_descriptor(const json_t *value, const char *where, char media_type[],
                                  struct reference *out, struct reason *why)
{
    const json_t *digest = json_object_get(value, "digest");
    const json_t *size = json_object_get(value, "size");

    if (!json_is_object(value)) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s is not a descriptor", where);
    }
    if (check_names(value, why) != OK ||
        check_names(json_object_get(value, "platform"), why) != OK) {
        return ERROR_MANIFEST_INVALID;
    }
    if (read_media_type(value, "mediaType", media_type, why) != OK || media_type[0] == '\0') {
        return fail(why, ERROR_MANIFEST_INVALID, "%s has no valid mediaType", where);
    }
    if (!json_is_string(digest) ||
        digest_parse(bytes_of_string(json_string_value(digest)), &out->digest) != OK) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s has no valid sha256 or sha512 digest", where);
    }
    if (!json_is_integer(size) || json_integer_value(size) < 0) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s has no valid size", where);
    }
    out->size = (uint64_t)json_integer_value(size);
    return OK;
}

/* Read the platform of a manifest in an index: os/architecture, and perhaps /variant. Other values
 * are ignored. */
static void read_platform(const json_t *descriptor, struct reference *out)
{
    const json_t *platform = json_object_get(descriptor, "platform");
    const char *os = json_string_value(json_object_get(platform, "os"));
    const char *architecture = json_string_value(json_object_get(platform, "architecture"));
    const char *variant = json_string_value(json_object_get(platform, "variant"));
    bool has_variant = variant != NULL && variant[0] != '\0';
    int size;

    if (os == NULL || architecture == NULL) {
        return;
    }
    size = snprintf(out->platform, sizeof out->platform, "%s/%s%s%s", os, architecture,
                    has_variant ? "/" : "", has_variant ? variant : "");
    if (size < 0 || (size_t)size >= sizeof out->platform) {
        out->platform[0] = '\0';
    }
}

/* A hash of a descriptor's annotations that does not depend on the order of keys. */
static uint64_t note_of(const json_t *descriptor)
{
    const json_t *annotations = json_object_get(descriptor, "annotations");
    struct buffer text;
    uint64_t note;

    if (json_object_size(annotations) == 0) {
        return 0;
    }
    buffer_init(&text, MANIFEST_SIZE_MAX);
    json_write(&text, annotations);
    note = reference_note(buffer_view(&text));
    buffer_release(&text);
    return note;
}

const char *descriptor_file_path(const json_t *descriptor)
{
    const json_t *annotations = json_object_get(descriptor, "annotations");
    const char *path = json_member_string(annotations, "org.cncf.model.filepath");

    return path != NULL ? path : json_member_string(annotations, "org.opencontainers.image.title");
}

static bool has_weights(const json_t *descriptor)
{
    const char *path = descriptor_file_path(descriptor);

    return path != NULL && artifact_is_model_file(path);
}

static enum error read_list(struct manifest *out, const json_t *list, const char *key,
                            struct reason *why)
{
    char media_type[MEDIA_TYPE_MAX + 1], where[64];
    size_t i, n = json_array_size(list);
    bool has_chart = false, has_model = false;
    enum error error;

    /* Go programs omit an empty list, or write null. */
    if (list != NULL && !json_is_null(list) && !json_is_array(list)) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s is not an array", key);
    }
    if (n > REFERENCES_MAX - 1) {
        return fail(why, ERROR_MANIFEST_INVALID, "%s has more than %d entries", key,
                    REFERENCES_MAX - 1);
    }
    out->references =
        memory_resize_array(out->references, out->n_references + n + 1, sizeof *out->references);
    for (i = 0; i < n; i++) {
        struct reference *reference = &out->references[out->n_references];

        *reference = (struct reference){.kind = REFERENCE_LAYER};
        snprintf(where, sizeof where, "%s[%zu]", key, i);
        error = read_descriptor(json_array_get(list, i), where, media_type, reference, why);
        if (error != OK) {
            return error;
        }
        reference->external = is_external(json_array_get(list, i), media_type);
        reference->is_runnable = is_runnable(media_type);
        if (n <= PLATFORM_ENTRIES_MAX) {
            reference->note = note_of(json_array_get(list, i));
        }
        if (!has_chart && artifact_is_chart_part(media_type)) {
            reference->note = artifact_type_note(BYTES_LITERAL(ARTIFACT_CHART));
            has_chart = true;
        } else if (artifact_is_deployable_part(bytes_of_string(media_type))) {
            reference->note = artifact_type_note(BYTES_LITERAL(ARTIFACT_DEPLOYABLE));
        } else if (!has_model && has_weights(json_array_get(list, i))) {
            reference->note = artifact_type_note(BYTES_LITERAL(ARTIFACT_MODEL));
            has_model = true;
        }
        /* The "manifests" of an index may also list other content: BuildKit's caches have layers
         * and their config there. */
        if (strcmp(key, "manifests") == 0 && media_type_is_manifest(bytes_of_string(media_type))) {
            reference->kind = REFERENCE_MANIFEST;
            if (n <= PLATFORM_ENTRIES_MAX) {
                read_platform(json_array_get(list, i), reference);
            }
        }
        out->n_references++;
    }
    return OK;
}

static enum error read_subject(const json_t *root, struct manifest *out, struct reason *why)
{
    const json_t *subject = json_object_get(root, "subject");
    char media_type[MEDIA_TYPE_MAX + 1];
    struct reference reference = {};
    enum error error;

    if (subject == NULL || json_is_null(subject)) {
        return OK;
    }
    error = read_descriptor(subject, "subject", media_type, &reference, why);
    out->subject = reference.digest;
    out->subject_size = reference.size;
    return error;
}

static enum error read_annotations(const json_t *root, struct manifest *out, struct reason *why)
{
    json_t *annotations = json_object_get(root, "annotations");
    const char *key;
    json_t *value;

    if (annotations == NULL || json_is_null(annotations)) {
        return OK;
    }
    if (!json_is_object(annotations)) {
        return fail(why, ERROR_MANIFEST_INVALID, "annotations is not an object");
    }
    json_object_foreach(annotations, key, value)
    {
        if (json_is_null(value)) { /* Go programs read it as "". */
            json_object_iter_set_new(annotations, json_object_key_to_iter(key), json_string(""));
        } else if (!json_is_string(value)) {
            return fail(why, ERROR_MANIFEST_INVALID, "an annotation's value is not a string");
        }
    }
    if (json_object_size(annotations) == 0) {
        return OK;
    }
    json_write(&out->annotations, annotations);
    if (buffer_status(&out->annotations) != OK) {
        if (out->subject.algorithm != 0) {
            return fail(why, ERROR_MANIFEST_INVALID,
                        "the annotations of a manifest with a subject are over %u bytes",
                        ANNOTATIONS_SIZE_MAX);
        }
        buffer_clear(&out->annotations);
        buffer_append_string(&out->annotations, ANNOTATIONS_LEFT_OUT);
    }
    return OK;
}

/* --- the kinds -------------------------------------------------------------------------------- */

static enum error refuse_members(const json_t *root, const char *const *keys, struct reason *why)
{
    for (; *keys != NULL; keys++) {
        const json_t *value = json_object_get(root, *keys);

        if (value != NULL && !json_is_null(value)) {
            return fail(why, ERROR_MANIFEST_INVALID,
                        "\"%s\" is not allowed in a manifest of this media type", *keys);
        }
    }
    return OK;
}

/* containerd unpacks these whatever the config's type is, and Kubernetes runs them. */
static bool has_image_layers(const json_t *root)
{
    const json_t *layers = json_object_get(root, "layers");
    size_t i;

    for (i = 0; i < json_array_size(layers); i++) {
        const char *type = json_member_string(json_array_get(layers, i), "mediaType");

        if (strncasecmp(type, "application/vnd.oci.image.layer.", 32) == 0 ||
            strncasecmp(type, "application/vnd.docker.image.rootfs.", 36) == 0) {
            return true;
        }
    }
    return false;
}

static enum error read_image(const json_t *root, struct manifest *out, struct reason *why)
{
    static const char *const foreign[] = {"manifests", "fsLayers", "blobs", NULL};
    char config_type[MEDIA_TYPE_MAX + 1];
    struct reference config = {.kind = REFERENCE_CONFIG};
    enum error error = refuse_members(root, foreign, why);

    if (error == OK) {
        error =
            read_descriptor(json_object_get(root, "config"), "config", config_type, &config, why);
    }
    if (error == OK) {
        error = read_list(out, json_object_get(root, "layers"), "layers", why);
    }
    if (error != OK) {
        return error;
    }
    /* Artifacts without a config use "{}", which no engine runs. */
    config.is_runnable = is_runnable(config_type) ||
                         (config.size > strlen("{}") && has_image_layers(root));
    out->claims_docker_model = bytes_starts_with(bytes_of_string(config_type),
                                                 BYTES_LITERAL("application/vnd.docker.ai.")) &&
                               !has_image_layers(root);
    if (!is_runnable(config_type) || out->claims_docker_model) {
        config.note = artifact_type_note(bytes_of_string(config_type));
    }
    out->references[out->n_references++] = config;
    if (out->artifact_type[0] == '\0') {
        memcpy(out->artifact_type, config_type, strlen(config_type) + 1);
    }
    return OK;
}

static enum error read_index(const json_t *root, struct manifest *out, struct reason *why)
{
    static const char *const foreign[] = {"config", "layers", "fsLayers", "blobs", NULL};
    enum error error = refuse_members(root, foreign, why);

    return error == OK ? read_list(out, json_object_get(root, "manifests"), "manifests", why)
                       : error;
}

static enum error read_artifact(const json_t *root, struct manifest *out, struct reason *why)
{
    static const char *const foreign[] = {"config", "layers", "manifests", "fsLayers", NULL};
    enum error error = refuse_members(root, foreign, why);

    return error == OK ? read_list(out, json_object_get(root, "blobs"), "blobs", why) : error;
}

/* --- the manifest ----------------------------------------------------------------------------- */

/* Convert "Application/X; charset=utf-8" to "application/x". */
static enum error header_type(struct bytes header, char out[], struct reason *why)
{
    ptrdiff_t end = bytes_find(header, ';');
    size_t size = end < 0 ? header.size : (size_t)end, i;

    while (size > 0 && (header.data[size - 1] == ' ' || header.data[size - 1] == '\t')) {
        size--;
    }
    if (size > MEDIA_TYPE_MAX) {
        return fail(why, ERROR_MANIFEST_INVALID, "the Content-Type is longer than %d bytes",
                    MEDIA_TYPE_MAX);
    }
    for (i = 0; i < size; i++) {
        out[i] = (char)tolower(header.data[i]);
    }
    out[size] = '\0';
    return OK;
}

static enum error read_type(const json_t *root, struct bytes content_type, struct manifest *out,
                            enum manifest_kind *kind, struct reason *why)
{
    char from_header[MEDIA_TYPE_MAX + 1];
    enum error error = header_type(content_type, from_header, why);

    if (error == OK) {
        error = read_media_type(root, "mediaType", out->media_type, why);
    }
    if (error != OK) {
        return error;
    }
    if (out->media_type[0] == '\0') {
        memcpy(out->media_type, from_header, sizeof from_header);
    } else if (from_header[0] != '\0' && strcmp(from_header, out->media_type) != 0) {
        return fail(why, ERROR_MANIFEST_INVALID,
                    "Content-Type and the manifest's mediaType differ: %.100s, %.100s", from_header,
                    out->media_type);
    }
    if (!find_kind(bytes_of_string(out->media_type), kind)) {
        return fail(why, ERROR_MANIFEST_INVALID, "manifests of type \"%.200s\" are not supported",
                    out->media_type);
    }
    return OK;
}

static enum error read_root(const json_t *root, struct bytes content_type, struct manifest *out,
                            struct reason *why)
{
    const json_t *version = json_object_get(root, "schemaVersion");
    enum manifest_kind kind;
    enum error error;

    if (!json_is_object(root)) {
        return fail(why, ERROR_MANIFEST_INVALID, "the manifest is not a JSON object");
    }
    error = check_names(root, why);
    if (error == OK) {
        error = read_type(root, content_type, out, &kind, why);
    }
    if (error != OK) {
        return error;
    }
    if (kind == KIND_ARTIFACT ? version != NULL && json_integer_value(version) != 2
                              : !json_is_integer(version) || json_integer_value(version) != 2) {
        return fail(why, ERROR_MANIFEST_INVALID, "schemaVersion must be 2");
    }
    error = read_media_type(root, "artifactType", out->artifact_type, why);
    if (error == OK) {
        error = read_subject(root, out, why);
    }
    if (error == OK) {
        error = read_annotations(root, out, why);
    }
    if (error == OK) {
        error = kind == KIND_IMAGE   ? read_image(root, out, why)
                : kind == KIND_INDEX ? read_index(root, out, why)
                                     : read_artifact(root, out, why);
    }
    return error;
}

enum error manifest_parse(struct bytes content, struct bytes content_type, struct manifest *out,
                          struct reason *why)
{
    json_t *root;
    enum error error;

    *out = (struct manifest){};
    buffer_init(&out->annotations, ANNOTATIONS_SIZE_MAX);
    error = json_parse(content, MANIFEST_SIZE_MAX, &root, why);
    if (error != OK) {
        manifest_release(out);
        return error == ERROR_TOO_LARGE && content.size > MANIFEST_SIZE_MAX
                   ? error
                   : ERROR_MANIFEST_INVALID;
    }
    error = read_root(root, content_type, out, why);
    json_decref(root);
    if (error != OK) {
        manifest_release(out);
    }
    return error;
}

void manifest_release(struct manifest *manifest)
{
    free(manifest->references);
    buffer_release(&manifest->annotations);
    *manifest = (struct manifest){};
}

struct manifest_put manifest_put_of(const struct manifest *manifest, const struct digest *digest,
                                    uint64_t size)
{
    return (struct manifest_put){
        .digest = *digest,
        .size = size,
        .media_type = bytes_of_string(manifest->media_type),
        .artifact_type = bytes_of_string(manifest->artifact_type),
        .annotations = buffer_view(&manifest->annotations),
        .subject = manifest->subject,
        .references = manifest->references,
        .n_references = manifest->n_references,
    };
}
