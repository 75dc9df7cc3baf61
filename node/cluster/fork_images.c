#include "node/cluster/fork_images.h"

#include "base/assert.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/json.h"
#include "node/cluster/data_path.h"
#include "store/blobs/path.h"
#include "store/blobs/read.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/unfiled.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

constexpr size_t TEXT_MAX = 1 << 30;

struct saving {
    const char *directory;
    struct catalog_txn *txn;
    char layout[DATA_PATH_SIZE];
    json_t *entries; /* The entries for index.json. */
    struct digest_set seen, missing;
    size_t n_missing;
    struct buffer left_out;
    bool uses[DIGEST_SHA512 + 1]; /* Which algorithms have a directory. */
    enum error error;             /* The first one. */
    struct reason *why;
};

/* --- files ------------------------------------------------------------------------------------ */

static void folder_of(const struct saving *saving, enum digest_algorithm algorithm,
                      char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/blobs/%s", saving->layout, digest_algorithm_name(algorithm));
}

/* Returns ERROR_NOT_FOUND if the node does not have the content. */
static enum error put_file(struct saving *saving, const struct digest *digest, uint64_t size)
{
    enum digest_algorithm algorithm = digest->algorithm;
    char hex[DIGEST_HEX_MAX], shard[BLOB_PATH_MAX], folder[PATH_MAX], source[PATH_MAX];
    char target[PATH_MAX + DIGEST_HEX_MAX];
    struct buffer small;
    enum error error;

    digest_format_hex(digest, hex);
    blob_path(digest, shard);
    folder_of(saving, algorithm, folder);
    snprintf(target, sizeof target, "%s/%s", folder, hex);
    snprintf(source, sizeof source, "%s/blobs/%s/%s", saving->directory,
             digest_algorithm_name(algorithm), shard);
    error = saving->uses[algorithm] ? OK : durable_make_directory(folder, saving->why);
    saving->uses[algorithm] = true;
    if (error != OK || blob_file_has_size(target, size)) {
        return error;
    }
    (void)unlink(target); /* An interrupted copy, or a link that a copy must not write through. */
    if (blob_file_has_size(source, size)) {
        return link(source, target) == 0 ? OK : durable_copy(source, folder, hex, saving->why);
    }
    buffer_init(&small, 2 * UNFILED_SIZE_MAX);
    error = catalog_unfiled_read(saving->txn, digest, &small)
                ? durable_write(folder, hex, 0600, buffer_view(&small), saving->why)
                : ERROR_NOT_FOUND;
    buffer_release(&small);
    return error;
}

/* Returns false if the node does not have the content. */
static bool keep(struct saving *saving, const struct digest *digest, uint64_t size)
{
    if (saving->error == OK && digest_set_add(&saving->seen, digest)) {
        enum error error = put_file(saving, digest, size);

        if (error == ERROR_NOT_FOUND) {
            char text[DIGEST_TEXT_MAX];

            digest_format(digest, text);
            buffer_print(&saving->left_out, "%s\n", text);
            digest_set_add(&saving->missing, digest);
            saving->n_missing++;
        } else {
            saving->error = error;
        }
    }
    return !digest_set_has(&saving->missing, digest);
}

/* --- images ----------------------------------------------------------------------------------- */

/* Returns false if a manifest is missing. The layers are kept all the same, because they may
 * complete the layout of another node. */
static bool keep_parts(struct saving *saving, struct bytes repository, const struct digest *root)
{
    struct image_cursor cursor;
    bool has_manifests = true;

    image_cursor_open(&cursor, saving->txn, repository, root, 0);
    while (image_cursor_next(&cursor)) {
        struct reference reference;

        has_manifests &= keep(saving, &cursor.at->digest, cursor.at->record.size);
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            if (reference.kind != REFERENCE_MANIFEST && !reference.external) {
                (void)keep(saving, &reference.digest, reference.size);
            }
        }
    }
    if (image_cursor_close(&cursor, NULL) != OK || cursor.has_missing) {
        saving->n_missing++;
        return false;
    }
    return has_manifests;
}

static void keep_images(struct saving *saving, const json_t *images)
{
    const json_t *image;
    size_t i;

    json_array_foreach(images, i, image)
    {
        struct bytes repository = json_member_bytes(image, "repository");
        const char *tag = json_member_string(image, "tag");
        const char *text = json_member_string(image, "digest");
        struct manifest_record manifest;
        struct digest digest;
        json_t *name;

        CHECK(digest_parse(bytes_of_string(text), &digest) == OK);
        if (!keep_parts(saving, repository, &digest)) {
            continue;
        }
        CHECK(catalog_manifest(saving->txn, repository, &digest, &manifest) == OK);
        /* The import removes a host, and would take the "a.b" of "a.b/web" for one. */
        name = json_sprintf("localhost/" BYTES_FMT "%c%s", BYTES_ARG(repository),
                            tag != NULL ? ':' : '@', tag != NULL ? tag : text);
        json_array_append_new(saving->entries,
                              json_pack("{s:o, s:s, s:I, s:{s:o}}", "mediaType",
                                        json_of_text(manifest.media_type), "digest", text, "size",
                                        (json_int_t)manifest.size, "annotations",
                                        "org.opencontainers.image.ref.name", name));
    }
}

/* --- the layout ------------------------------------------------------------------------------- */

static enum error write_file(const struct saving *saving, const char *name, struct bytes text)
{
    return durable_write(saving->layout, name, 0600, text, saving->why);
}

/* The names are those of cli/transfer/layout_files.h. */
static enum error finish(const struct saving *saving)
{
    json_t *index = json_pack("{s:i, s:O}", "schemaVersion", 2, "manifests", saving->entries);
    enum error error = saving->error;
    struct buffer text;

    for (enum digest_algorithm one = DIGEST_SHA256; one <= DIGEST_SHA512 && error == OK; one++) {
        char folder[PATH_MAX];

        folder_of(saving, one, folder);
        error = saving->uses[one] ? durable_sync_directory(folder, saving->why) : OK;
    }
    buffer_init(&text, TEXT_MAX);
    json_write(&text, index);
    if (error == OK && (buffer_status(&text) != OK || buffer_status(&saving->left_out) != OK)) {
        error = fail(saving->why, ERROR_TOO_LARGE, "the images are too many to list");
    }
    if (error == OK) {
        error = write_file(saving, "caisson-left-out", buffer_view(&saving->left_out));
    }
    if (error == OK) {
        error =
            write_file(saving, "oci-layout", BYTES_LITERAL("{\"imageLayoutVersion\":\"1.0.0\"}"));
    }
    error = error != OK ? error : write_file(saving, "index.json", buffer_view(&text));
    buffer_release(&text);
    json_decref(index);
    return error;
}

enum error fork_images_save(const char *directory, struct catalog_txn *txn, json_t *report,
                            struct reason *why)
{
    struct saving saving = {.directory = directory, .txn = txn, .why = why};
    const json_t *tags = json_object_get(report, "tags");
    const json_t *images = json_object_get(report, "images");
    enum error error;

    if (json_array_size(tags) + json_array_size(images) == 0) {
        return OK;
    }
    if (snprintf(saving.layout, sizeof saving.layout, "%s/blobs/after-fork-%s", directory,
                 json_member_string(report, "from")) >= (int)sizeof saving.layout) {
        return fail(why, ERROR_INVALID, "the path of the data directory is too long");
    }
    saving.entries = json_array();
    buffer_init(&saving.left_out, TEXT_MAX);
    saving.error = durable_make_directory(saving.layout, why);
    keep_images(&saving, tags);
    keep_images(&saving, images);
    error = finish(&saving);
    json_object_set_new(report, "layout", json_of_text(bytes_of_string(saving.layout)));
    json_object_set_new(report, "importable",
                        json_integer((json_int_t)json_array_size(saving.entries)));
    json_object_set_new(report, "missing_files", json_integer((json_int_t)saving.n_missing));
    buffer_release(&saving.left_out);
    digest_set_release(&saving.missing);
    digest_set_release(&saving.seen);
    json_decref(saving.entries);
    return error;
}
