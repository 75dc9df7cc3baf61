#include "cli/transfer/export_platforms.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/transfer/source.h"
#include "node/content/manifest_parse.h"
#include "node/http/exchange.h"
#include "node/remotes/images/image_platforms.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdlib.h>

constexpr size_t CONFIG_MAX = 16 << 20;
constexpr unsigned CONFIG_VALUES_MAX = 1000000;

/* NULL: it is no index. */
static json_t *entries_of(struct bytes manifest)
{
    json_t *index = NULL, *entries = NULL;

    if (json_parse(manifest, MANIFEST_SIZE_MAX, &index, NULL) == OK) {
        entries = json_incref(json_object_get(index, "manifests"));
        json_decref(index);
    }
    return entries;
}

static bool has_wanted(const struct remote_names *platforms, const json_t *entries)
{
    for (size_t i = 0; i < json_array_size(entries); i++) {
        if (!platform_is_attestation(json_array_get(entries, i)) &&
            platform_is_wanted(platforms, entries, i)) {
            return true;
        }
    }
    return false;
}

json_t *export_platforms_entries(const struct remote_names *platforms, struct bytes manifest)
{
    json_t *entries = platforms->n > 0 ? entries_of(manifest) : NULL;

    if (!has_wanted(platforms, entries)) {
        json_decref(entries);
        return NULL;
    }
    return entries;
}

/* object: as for platform_is_one_of(). */
static void note_found(const struct remote_names *platforms, const json_t *object, bool *is_found)
{
    for (size_t i = 0; i < platforms->n; i++) {
        const struct remote_names one = {.items = {platforms->items[i]}, .n = 1};

        is_found[i] = is_found[i] || platform_is_one_of(&one, object);
    }
}

/* *out: NULL if the config is no JSON. */
static enum error read_config(struct source *source, const char *repository,
                              const struct reference *config, json_t **out, struct reason *why)
{
    struct source_stream *stream;
    size_t size = 0, n = 1;
    uint8_t *text;
    enum error error =
        source->kind->blob(source, repository, &config->digest, config->size, 0, &stream, why);

    if (error != OK) {
        return error;
    }
    text = memory_alloc((size_t)config->size + 1);
    while (error == OK && n > 0 && size < config->size) {
        error = stream->read(stream, text + size, (size_t)config->size - size, &n, why);
        size += error == OK ? n : 0;
    }
    stream->close(stream);
    if (error != OK ||
        json_parse_foreign(bytes_of(text, size), CONFIG_MAX, CONFIG_VALUES_MAX, out, NULL) != OK) {
        *out = NULL;
    }
    free(text);
    return error;
}

static enum error config_fits(const struct remote_names *platforms, struct source *source,
                              const char *repository, const struct source_manifest *image,
                              bool *is_found, bool *out, struct reason *why)
{
    struct manifest manifest;
    json_t *config = NULL;
    enum error error = manifest_parse(buffer_view(&image->body), bytes_of_string(image->media_type),
                                      &manifest, why);

    if (error != OK) {
        return error;
    }
    for (size_t i = 0; i < manifest.n_references; i++) {
        const struct reference *reference = &manifest.references[i];

        if (reference->kind == REFERENCE_CONFIG && reference->is_runnable &&
            reference->size <= CONFIG_MAX) {
            error = read_config(source, repository, reference, &config, why);
        }
    }
    *out = json_member_bytes(config, "os").size == 0 || platform_is_one_of(platforms, config);
    note_found(platforms, config, is_found);
    json_decref(config);
    manifest_release(&manifest);
    return error;
}

enum error export_platforms_fit(const struct remote_names *platforms, struct source *source,
                                const char *repository, const struct source_manifest *image,
                                bool *is_found, bool *out, struct reason *why)
{
    json_t *entries;

    *out = true;
    if (platforms->n == 0) {
        return OK;
    }
    entries = entries_of(buffer_view(&image->body));
    if (entries == NULL) {
        return config_fits(platforms, source, repository, image, is_found, out, why);
    }
    for (size_t i = 0; i < json_array_size(entries); i++) {
        note_found(platforms, json_object_get(json_array_get(entries, i), "platform"), is_found);
    }
    *out = has_wanted(platforms, entries);
    json_decref(entries);
    return OK;
}
