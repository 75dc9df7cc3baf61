#include "node/api/lists/artifact_files.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/content/manifest_parse.h"

#include <strings.h>

constexpr int MANIFEST_VALUES_MAX = 200000;

/* The caller owns the result. NULL: there are none. */
static json_t *layers_of(struct bytes manifest)
{
    json_t *root, *layers = NULL;

    if (json_parse_foreign(manifest, manifest.size, MANIFEST_VALUES_MAX, &root, NULL) == OK) {
        layers = json_incref(json_object_get(root, "layers"));
        json_decref(root);
    }
    return layers;
}

void artifact_files_name(struct bytes manifest, json_t *layers)
{
    json_t *described = layers_of(manifest), *layer;
    size_t i;

    json_array_foreach(layers, i, layer)
    {
        const char *path = descriptor_file_path(json_array_get(described, i));

        if (path != NULL) {
            json_object_set_new(layer, "file", json_string(path));
        }
    }
    json_decref(described);
}

/* ORAS gives every file the type of an image's layer, which ends in ".tar" too. */
static bool is_archive_type(struct bytes type)
{
    return !bytes_starts_with(type, BYTES_LITERAL("application/vnd.oci.")) &&
           (bytes_ends_with(type, BYTES_LITERAL(".tar")) ||
            bytes_ends_with(type, BYTES_LITERAL(".tar+gzip")) ||
            bytes_ends_with(type, BYTES_LITERAL(".tar+zstd")));
}

bool artifact_files_find_readme(struct bytes manifest, struct digest *layer, bool *is_archive)
{
    json_t *layers = layers_of(manifest);
    bool is_found = false;

    for (size_t i = 0; i < json_array_size(layers) && !is_found; i++) {
        const json_t *descriptor = json_array_get(layers, i);
        const char *path = descriptor_file_path(descriptor);

        is_found = path != NULL && strcasecmp(path, "README.md") == 0 &&
                   digest_parse(json_member_bytes(descriptor, "digest"), layer) == OK;
        *is_archive = is_archive_type(json_member_bytes(descriptor, "mediaType"));
    }
    json_decref(layers);
    return is_found;
}

static void add_license(json_t *licenses, json_t *name)
{
    if (json_bytes(name).size > 0 && !json_list_has(licenses, json_bytes(name))) {
        json_array_append(licenses, name);
    }
}

void model_licenses_add(const json_t *config, json_t *licenses)
{
    constexpr size_t LISTED_MAX = 100;
    const json_t *listed = json_object_get(json_object_get(config, "descriptor"), "licenses");

    for (size_t i = 0; i < json_array_size(listed) && i < LISTED_MAX; i++) {
        add_license(licenses, json_array_get(listed, i));
    }
    add_license(licenses, json_object_get(json_object_get(config, "package"), "license"));
    add_license(licenses, json_object_get(json_object_get(config, "model"), "license"));
}
