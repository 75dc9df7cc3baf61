#include "cli/scans/zip_files.h"

#include "base/digest.h"
#include "base/durable.h"
#include "base/json.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned FILES_MAX = 200; /* ZIP files with wanted names, in one layer or in the image. */
constexpr unsigned NAMES_MAX = 1000; /* In one of them. */
constexpr unsigned NAME_SHOWN = 200; /* Only the end of a longer name is kept. */
constexpr int EMPTY_MAX = 64;        /* Bytes of a compressed layer without entries. */
constexpr size_t MANIFEST_MAX = 4 * 1024 * 1024;
#define BLOB_NAME_SIZE (sizeof "blobs/" + DIGEST_TEXT_MAX)

/* An entry of the central directory (PKWARE's APPNOTE.TXT, 4.3.12). */
#define ENTRY_MAGIC "PK\x01\x02"
constexpr unsigned NAME_SIZE_AT = 28;
constexpr unsigned NAME_AT = 46;

/* Whiteouts, by which a layer deletes files of lower layers (the OCI image format, layer.md). */
#define WHITEOUT ".wh."
#define OPAQUE   ".wh..wh..opq"

struct search {
    bool (*is_wanted)(struct bytes name);
    int layer;               /* The plain tar archive. */
    json_t *lower, *current; /* The results of the lower layers, and of this one. */
};

bool zip_files_is_zip(struct bytes path)
{
    return path.size >= 4 && strncasecmp((const char *)path.data + path.size - 4, ".zip", 4) == 0;
}

/* Searching for the entries themselves also works for ZIP64, and for files with a prefix. */
static void list_names(const struct search *search, struct bytes rest, json_t *names)
{
    const uint8_t *at;

    while (json_array_size(names) < NAMES_MAX &&
           (at = memmem(rest.data, rest.size, ENTRY_MAGIC, strlen(ENTRY_MAGIC))) != NULL) {
        struct bytes name;

        rest = bytes_slice(rest, (size_t)(at - rest.data), SIZE_MAX);
        if (rest.size < NAME_AT) {
            return;
        }
        name = bytes_slice(rest, NAME_AT, at[NAME_SIZE_AT] | (size_t)at[NAME_SIZE_AT + 1] << 8);
        if (search->is_wanted(name)) {
            name = bytes_slice(name, name.size > NAME_SHOWN ? name.size - NAME_SHOWN : 0, SIZE_MAX);
            json_array_append_new(names, json_of_text(name));
        }
        rest = bytes_slice(rest, strlen(ENTRY_MAGIC), SIZE_MAX);
    }
}

static enum error read_zip(struct search *search, const struct tar_entry *entry, struct reason *why)
{
    size_t skipped = (size_t)(entry->offset % (uint64_t)sysconf(_SC_PAGESIZE));
    size_t size = skipped + (size_t)entry->size;
    uint8_t *map =
        mmap(NULL, size, PROT_READ, MAP_PRIVATE, search->layer, (off_t)(entry->offset - skipped));
    json_t *names;

    if (map == MAP_FAILED) {
        return fail_errno(why, errno, "map a ZIP file");
    }
    names = json_array();
    list_names(search, bytes_of(map + skipped, size - skipped), names);
    (void)munmap(map, size);
    if (json_array_size(names) > 0) {
        json_object_set_nocheck(search->current, entry->path, names);
    }
    json_decref(names);
    return json_object_size(search->current) + json_object_size(search->lower) > FILES_MAX
               ? fail(why, ERROR_TOO_LARGE, "more than %u of them have archives", FILES_MAX)
               : OK;
}

/* name is the last part of the whiteout's path. */
static void apply_whiteout(json_t *lower, const char *path, const char *name)
{
    bool is_opaque = strcmp(name, OPAQUE) == 0;
    char deleted[TAR_PATH_MAX + 1];
    const json_t *names;
    const char *key;
    size_t size;
    void *next;

    snprintf(deleted, sizeof deleted, "%.*s%s", (int)(name - path), path,
             is_opaque ? "" : name + strlen(WHITEOUT));
    size = strlen(deleted);
    json_object_foreach_safe(lower, next, key, names)
    {
        if (strncmp(key, deleted, size) == 0 &&
            (is_opaque || key[size] == '\0' || key[size] == '/')) {
            json_object_del(lower, key);
        }
    }
}

static enum error visit_entry(void *data, const struct tar_entry *entry, struct reason *why)
{
    const char *slash = strrchr(entry->path, '/'), *name = slash != NULL ? slash + 1 : entry->path;
    struct search *search = data;

    if (strncmp(name, WHITEOUT, strlen(WHITEOUT)) == 0) {
        apply_whiteout(search->lower, entry->path, name);
        return OK;
    }
    if (entry->kind != TAR_FILE || !zip_files_is_zip(bytes_of_string(name))) {
        return OK;
    }
    json_object_del(search->lower, entry->path);
    return entry->size > 0 ? read_zip(search, entry, why) : OK;
}

static enum error name_blob(const json_t *descriptor, char out[BLOB_NAME_SIZE], struct reason *why)
{
    struct bytes text = json_member_bytes(descriptor, "digest");
    struct digest digest;

    if (digest_parse(text, &digest) != OK) {
        return fail(why, ERROR_INVALID, "a descriptor has no valid digest");
    }
    snprintf(out, BLOB_NAME_SIZE, "blobs/" BYTES_FMT, BYTES_ARG(text));
    out[strcspn(out, ":")] = '/';
    return OK;
}

static enum error search_layer(struct search *search, const char *layout, const char *name,
                               struct reason *why)
{
    char path[PATH_MAX + BLOB_NAME_SIZE];
    struct stat status;
    enum error error;
    int packed;

    snprintf(path, sizeof path, "%s/%s", layout, name);
    packed = open(path, O_RDONLY | O_CLOEXEC);
    if (packed < 0) {
        return fail_errno(why, errno, "open a layer");
    }
    if (fstat(packed, &status) == 0 && status.st_size <= EMPTY_MAX) {
        close(packed); /* spool_archive() would not take it for an archive. */
        return OK;
    }
    error = spool_archive(packed, &search->layer, why);
    close(packed);
    if (error == OK) {
        error = tar_read_layer(search->layer, visit_entry, search, why);
        close(search->layer);
    }
    json_object_update(search->lower, search->current);
    json_object_clear(search->current);
    return error;
}

static enum error read_json(const char *layout, const char *name, json_t **out, struct reason *why)
{
    struct buffer text;
    enum error error = durable_read(layout, name, MANIFEST_MAX, &text, why);

    if (error == OK) {
        error = json_parse_foreign(buffer_view(&text), MANIFEST_MAX, MANIFEST_MAX, out, why);
    }
    buffer_release(&text);
    return error;
}

enum error zip_files_search(const char *layout, bool (*is_wanted)(struct bytes name), json_t **out,
                            struct reason *why)
{
    struct search search = {
        .is_wanted = is_wanted, .lower = json_object(), .current = json_object()};
    json_t *index = NULL, *manifest = NULL;
    const json_t *layers;
    char name[BLOB_NAME_SIZE];
    enum error error = read_json(layout, "index.json", &index, why);

    if (error == OK) {
        error = name_blob(json_array_get(json_object_get(index, "manifests"), 0), name, why);
    }
    error = error != OK ? error : read_json(layout, name, &manifest, why);
    layers = json_object_get(manifest, "layers");
    for (size_t i = 0; i < json_array_size(layers) && error == OK; i++) {
        error = name_blob(json_array_get(layers, i), name, why);
        error = error != OK ? error : search_layer(&search, layout, name, why);
    }
    *out = search.lower;
    json_decref(search.current);
    json_decref(manifest);
    json_decref(index);
    return error;
}
