#include "cli/transfer/docker_archive.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

constexpr unsigned ENTRIES_MAX = 100000;
constexpr size_t LIST_MAX = 16 << 20;
constexpr unsigned VALUES_MAX = 1000000;
constexpr size_t PIECE_SIZE = 1 << 20;
#define CONFIG_TYPE   "application/vnd.oci.image.config.v1+json"
#define LAYER_TYPE    "application/vnd.oci.image.layer.v1.tar"
#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"

struct entry {
    char *path, *link; /* link is NULL for files. */
    uint64_t offset, size;
    struct digest digest; /* algorithm 0: not computed yet. */
    const char *suffix;   /* End of a layer's media type: "+gzip", "+zstd" or "". */
};

struct conversion {
    int descriptor;
    struct entry *entries; /* Sorted by path. */
    size_t n, capacity;
    uint8_t *piece;
    json_t *index;
    struct buffer manifests; /* Concatenated. */
    struct docker_archive *out;
    size_t blobs_capacity;
};

/* --- files ------------------------------------------------------------------------------------ */

static enum error take_entry(void *data, const struct tar_entry *entry, struct reason *why)
{
    struct conversion *conversion = data;

    if (entry->kind != TAR_FILE && entry->kind != TAR_LINK) {
        return OK;
    }
    if (conversion->n == ENTRIES_MAX) {
        return fail(why, ERROR_TOO_LARGE, "it has more than %u files", ENTRIES_MAX);
    }
    conversion->entries = array_grow(conversion->entries, conversion->n, &conversion->capacity,
                                     sizeof *conversion->entries);
    conversion->entries[conversion->n++] =
        (struct entry){.path = memory_string(entry->path),
                       .link = entry->kind == TAR_LINK ? memory_string(entry->link) : NULL,
                       .offset = entry->offset,
                       .size = entry->size};
    return OK;
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct entry *)a)->path, ((const struct entry *)b)->path);
}

static struct entry *find_path(const struct conversion *conversion, const char *path)
{
    const struct entry key = {.path = (char *)path};

    return bsearch(&key, conversion->entries, conversion->n, sizeof key, compare_entries);
}

/* A layer that several images share is a file once, and a link elsewhere: "../ID/layer.tar". */
static struct entry *find_file(const struct conversion *conversion, const char *path)
{
    struct entry *entry = path != NULL ? find_path(conversion, path) : NULL;

    if (entry != NULL && entry->link != NULL) {
        entry = find_path(conversion,
                          strncmp(entry->link, "../", 3) == 0 ? entry->link + 3 : entry->link);
    }
    return entry != NULL && entry->link == NULL ? entry : NULL;
}

static const char *suffix_of(const uint8_t *start, size_t n)
{
    const char *name = spool_compression(bytes_of(start, n));

    return name == NULL                ? ""
           : strcmp(name, "gzip") == 0 ? "+gzip"
           : strcmp(name, "zstd") == 0 ? "+zstd"
                                       : "";
}

static enum error hash_entry(struct conversion *conversion, struct entry *entry, struct reason *why)
{
    struct hasher hasher;
    enum error error = OK;
    uint64_t at = 0;
    size_t n = 1;

    if (entry->digest.algorithm != 0) {
        return OK;
    }
    entry->suffix = "";
    hasher_init(&hasher, DIGEST_SHA256);
    while (at < entry->size && n > 0 && error == OK) {
        uint64_t left = entry->size - at;

        error = durable_read_at(conversion->descriptor, conversion->piece,
                                left < PIECE_SIZE ? (size_t)left : PIECE_SIZE, entry->offset + at,
                                &n, why);
        if (at == 0 && error == OK) {
            entry->suffix = suffix_of(conversion->piece, n);
        }
        hasher_update(&hasher, bytes_of(conversion->piece, n));
        at += n;
    }
    hasher_peek(&hasher, &entry->digest);
    return error;
}

/* --- manifests -------------------------------------------------------------------------------- */

static void add_blob(struct conversion *conversion, const struct docker_blob *blob)
{
    struct docker_archive *out = conversion->out;

    out->blobs = array_grow(out->blobs, out->n, &conversion->blobs_capacity, sizeof *out->blobs);
    out->blobs[out->n++] = *blob;
}

/* The descriptor of a file of the archive; NULL after an error. */
static json_t *describe(struct conversion *conversion, const char *path, const char *type,
                        struct reason *why)
{
    struct entry *entry = find_file(conversion, path);
    char digest[DIGEST_TEXT_MAX], media_type[64];

    if (entry == NULL) {
        reason_set(why, "the file \"%.200s\" of a Docker archive is missing",
                   path != NULL ? path : "");
        return NULL;
    }
    if (hash_entry(conversion, entry, why) != OK) {
        return NULL;
    }
    add_blob(conversion, &(struct docker_blob){.digest = entry->digest,
                                               .descriptor = conversion->descriptor,
                                               .offset = entry->offset,
                                               .size = entry->size});
    digest_format(&entry->digest, digest);
    snprintf(media_type, sizeof media_type, "%s%s", type,
             strcmp(type, LAYER_TYPE) == 0 ? entry->suffix : "");
    return json_pack("{s:s, s:s, s:I}", "mediaType", media_type, "digest", digest, "size",
                     (json_int_t)entry->size);
}

/* Add an entry to the index for each name, or one entry without a name. */
static void name_image(struct conversion *conversion, const json_t *names,
                       const struct docker_blob *manifest)
{
    size_t n = json_array_size(names);
    char digest[DIGEST_TEXT_MAX];

    digest_format(&manifest->digest, digest);
    for (size_t i = 0; i < (n == 0 ? 1 : n); i++) {
        json_t *row = json_pack("{s:s, s:s, s:I}", "mediaType", MANIFEST_TYPE, "digest", digest,
                                "size", (json_int_t)manifest->size);

        if (n > 0) {
            json_object_set_new(
                row, "annotations",
                json_pack("{s:O}", "io.containerd.image.name", json_array_get(names, i)));
        }
        json_array_append_new(conversion->index, row);
    }
}

static enum error add_image(struct conversion *conversion, const json_t *image, struct reason *why)
{
    const json_t *paths = json_object_get(image, "Layers");
    json_t *layers = json_array(), *manifest;
    json_t *config = describe(conversion, json_member_string(image, "Config"), CONFIG_TYPE, why);
    struct docker_blob blob = {.offset = conversion->manifests.size};
    bool is_whole = config != NULL;

    for (size_t i = 0; i < json_array_size(paths) && is_whole; i++) {
        json_t *layer =
            describe(conversion, json_string_value(json_array_get(paths, i)), LAYER_TYPE, why);

        is_whole = layer != NULL;
        json_array_append_new(layers, layer);
    }
    if (!is_whole) {
        json_decref(config);
        json_decref(layers);
        return ERROR_CORRUPT;
    }
    manifest = json_pack("{s:i, s:s, s:o, s:o}", "schemaVersion", 2, "mediaType", MANIFEST_TYPE,
                         "config", config, "layers", layers);
    json_write(&conversion->manifests, manifest);
    json_decref(manifest);
    blob.size = conversion->manifests.size - blob.offset;
    digest_of(
        DIGEST_SHA256,
        bytes_slice(buffer_view(&conversion->manifests), (size_t)blob.offset, (size_t)blob.size),
        &blob.digest);
    blob.descriptor = -1; /* In the file that write_made() creates. */
    add_blob(conversion, &blob);
    name_image(conversion, json_object_get(image, "RepoTags"), &blob);
    return OK;
}

static enum error add_images(struct conversion *conversion, struct reason *why)
{
    const struct entry *entry = find_file(conversion, DOCKER_LIST);
    struct buffer text;
    json_t *list = NULL, *image;
    enum error error = OK;
    size_t i, n = 0;

    if (entry == NULL || entry->size > LIST_MAX) {
        return fail(why, ERROR_INVALID, "its manifest.json cannot be read");
    }
    buffer_init(&text, LIST_MAX + 1);
    buffer_reserve(&text, (size_t)entry->size + 1);
    error = durable_read_at(conversion->descriptor, text.data, (size_t)entry->size, entry->offset,
                            &n, why);
    if (error == OK) {
        error = json_parse_foreign(bytes_of(text.data, n), LIST_MAX, VALUES_MAX, &list, why);
    }
    if (error == OK && json_array_size(list) == 0) {
        error = fail(why, ERROR_INVALID, "its manifest.json lists no images");
    }
    json_array_foreach(list, i, image)
    {
        error = error == OK ? add_image(conversion, image, why) : error;
    }
    json_decref(list);
    buffer_release(&text);
    return error;
}

/* --- the result ------------------------------------------------------------------------------- */

/* Write index.json, then the manifests. */
static enum error write_made(struct conversion *conversion, struct reason *why)
{
    json_t *index = json_pack("{s:i, s:O}", "schemaVersion", 2, "manifests", conversion->index);
    struct docker_archive *out = conversion->out;
    struct buffer text;
    enum error error;

    buffer_init(&text, LIST_MAX * 4);
    json_write(&text, index);
    json_decref(index);
    out->index_size = text.size;
    buffer_append(&text, buffer_view(&conversion->manifests));
    for (size_t i = 0; i < out->n; i++) {
        if (out->blobs[i].descriptor < 0) {
            out->blobs[i].descriptor = out->made;
            out->blobs[i].offset += out->index_size;
        }
    }
    error = buffer_status(&text) != OK || buffer_status(&conversion->manifests) != OK
                ? fail(why, ERROR_TOO_LARGE, "it has too many images")
                : durable_write_at(out->made, buffer_view(&text), 0, why);
    buffer_release(&text);
    return error;
}

enum error docker_archive_read(int descriptor, struct docker_archive *out, struct reason *why)
{
    struct conversion conversion = {.descriptor = descriptor, .out = out, .index = json_array()};
    enum error error;

    *out = (struct docker_archive){.made = memfd_create("manifests", MFD_CLOEXEC)};
    buffer_init(&conversion.manifests, LIST_MAX * 2);
    conversion.piece = memory_alloc(PIECE_SIZE);
    error = out->made < 0 ? fail(why, ERROR_IO, "there is no memory for its manifests")
                          : tar_read(descriptor, take_entry, &conversion, why);
    if (error == OK && conversion.n > 0) {
        qsort(conversion.entries, conversion.n, sizeof *conversion.entries, compare_entries);
        error = add_images(&conversion, why);
    }
    if (error == OK) {
        error = write_made(&conversion, why);
    }
    for (size_t i = 0; i < conversion.n; i++) {
        free(conversion.entries[i].path);
        free(conversion.entries[i].link);
    }
    free(conversion.entries);
    free(conversion.piece);
    json_decref(conversion.index);
    buffer_release(&conversion.manifests);
    if (error != OK && out->made >= 0) {
        close(out->made);
    }
    if (error != OK) {
        free(out->blobs);
        *out = (struct docker_archive){.made = -1};
    }
    return error;
}
