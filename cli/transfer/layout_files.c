#include "cli/transfer/layout_files.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/transfer/docker_archive.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t LEFT_OUT_MAX = 1 << 30;
constexpr size_t BLOBS_MAX = 10 * (size_t)LAYOUT_IMAGES_MAX;
constexpr unsigned EMPTY_INDEX_MAX = 1024; /* Bytes of an index.json without images. */

static const char *const names[LAYOUT_NAMES] = {"oci-layout", "index.json", "caisson-list.json",
                                                "caisson-left-out"};

struct layout_files {
    int descriptor; /* The open directory or archive. */
    bool is_archive;
    /* Only an archive uses the remaining members. */
    struct layout_place files[LAYOUT_NAMES]; /* size 0: none. */
    struct docker_blob *blobs;               /* By digest. */
    size_t n, capacity;
    int made;       /* For a Docker archive: the file with the generated manifests; otherwise -1. */
    bool is_docker; /* It has a manifest.json, the list of a Docker archive. */
    char link[TAR_PATH_MAX + 1];
    char folder[TAR_PATH_MAX + 1]; /* The layout's folder in the archive, with '/'; "": the top. */
};

const char *layout_file_name(enum layout_name name)
{
    return names[name];
}

void layout_blob_path(const struct digest *digest, char path[LAYOUT_PATH_MAX])
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(digest, hex);
    snprintf(path, LAYOUT_PATH_MAX, "blobs/%s/%s", digest_algorithm_name(digest->algorithm), hex);
}

bool layout_blob_digest(const char *path, struct digest *out)
{
    char text[DIGEST_TEXT_MAX];
    char *slash;

    if (strncmp(path, "blobs/", 6) != 0 || strlen(path + 6) >= sizeof text) {
        return false;
    }
    snprintf(text, sizeof text, "%s", path + 6);
    slash = strchr(text, '/');
    if (slash == NULL) {
        return false;
    }
    *slash = ':';
    return digest_parse(bytes_of_string(text), out) == OK;
}

/* --- archives --------------------------------------------------------------------------------- */

static enum error take_entry(void *data, const struct tar_entry *entry, struct reason *why)
{
    struct layout_files *files = data;
    struct docker_blob blob = {
        .descriptor = files->descriptor, .offset = entry->offset, .size = entry->size};
    const char *path = entry->path;

    if (strncmp(path, files->folder, strlen(files->folder)) != 0) {
        return OK;
    }
    path += strlen(files->folder);
    if (entry->kind == TAR_LINK && files->link[0] == '\0') {
        snprintf(files->link, sizeof files->link, "%s", entry->path);
    }
    if (entry->kind != TAR_FILE) {
        return OK;
    }
    for (size_t i = 0; i < LAYOUT_NAMES; i++) {
        if (strcmp(path, names[i]) == 0) {
            files->files[i] = (struct layout_place){
                .descriptor = files->descriptor, .offset = entry->offset, .size = entry->size};
        }
    }
    files->is_docker = files->is_docker || strcmp(path, DOCKER_LIST) == 0;
    if (layout_blob_digest(path, &blob.digest)) {
        if (files->n == BLOBS_MAX) {
            return fail(why, ERROR_TOO_LARGE, "it has more than %zu blobs: export fewer at a time",
                        BLOBS_MAX);
        }
        files->blobs = array_grow(files->blobs, files->n, &files->capacity, sizeof *files->blobs);
        files->blobs[files->n++] = blob;
    }
    return OK;
}

int layout_compare_digests(const struct digest *a, const struct digest *b)
{
    return a->algorithm != b->algorithm ? a->algorithm - b->algorithm
                                        : memcmp(a->raw, b->raw, a->size);
}

/* If an archive has a blob twice, the later one in the file counts. */
static int compare_blobs(const void *a, const void *b)
{
    const struct docker_blob *left = a, *right = b;
    int order = layout_compare_digests(&left->digest, &right->digest);

    return order != 0 ? order : left->offset < right->offset ? -1 : left->offset > right->offset;
}

static enum error read_docker(struct layout_files *files, struct reason *why)
{
    struct docker_archive archive;
    enum error error = docker_archive_read(files->descriptor, &archive, why);

    if (error != OK) {
        return error;
    }
    free(files->blobs);
    files->blobs = archive.blobs;
    files->n = archive.n;
    files->made = archive.made;
    files->files[LAYOUT_INDEX] =
        (struct layout_place){.descriptor = archive.made, .size = archive.index_size};
    return OK;
}

/* `tar cf FILE DIRECTORY` puts the layout into a folder. */
static enum error find_folder(void *data, const struct tar_entry *entry, struct reason *why)
{
    struct layout_files *files = data;
    const char *slash = strrchr(entry->path, '/');

    if (slash == NULL || strcmp(slash + 1, names[LAYOUT_MARK]) != 0) {
        return OK;
    }
    if (files->folder[0] != '\0') {
        return fail(why, ERROR_INVALID, "it has several layouts: unpack it, and import each");
    }
    snprintf(files->folder, sizeof files->folder, "%.*s", (int)(slash + 1 - entry->path),
             entry->path);
    return OK;
}

/* Docker may list an image that was saved by its id in manifest.json only. */
static bool index_has_images(const struct layout_files *files)
{
    struct buffer text;
    json_t *index = NULL;
    bool has = layout_file_exists(files, LAYOUT_INDEX);

    if (layout_file_read(files, LAYOUT_INDEX, EMPTY_INDEX_MAX, &text, NULL) == OK &&
        json_parse(buffer_view(&text), EMPTY_INDEX_MAX, &index, NULL) == OK) {
        has = json_array_size(json_object_get(index, "manifests")) > 0;
    }
    json_decref(index);
    buffer_release(&text);
    return has;
}

static enum error read_entries(struct layout_files *files, struct reason *why)
{
    enum error error = tar_read(files->descriptor, take_entry, files, why);

    if (error == OK && files->is_docker && !index_has_images(files)) {
        return read_docker(files, why);
    }
    if (error == OK && !layout_file_exists(files, LAYOUT_INDEX)) {
        files->link[0] = '\0';
        error = tar_read(files->descriptor, find_folder, files, why);
        error = error == OK ? tar_read(files->descriptor, take_entry, files, why) : error;
    }
    if (error == OK && !layout_file_exists(files, LAYOUT_INDEX)) {
        return fail(why, ERROR_INVALID,
                    "it has no images: neither an index.json nor a manifest.json (`docker save` "
                    "writes images, `docker export` only the files of a container)");
    }
    return error == OK && files->link[0] != '\0'
               ? fail(why, ERROR_INVALID,
                      "\"%.200s\" is a link, which is not allowed in an image layout", files->link)
               : error;
}

static enum error read_archive(struct layout_files *files, struct reason *why)
{
    int input = files->descriptor;
    enum error error = spool_archive(input, &files->descriptor, why);
    size_t kept = 0;

    if (error == OK) {
        close(input);
        error = read_entries(files, why);
    }
    if (error != OK) {
        return error;
    }
    if (files->n > 0) {
        qsort(files->blobs, files->n, sizeof *files->blobs, compare_blobs);
    }
    for (size_t i = 0; i < files->n; i++) {
        if (i + 1 == files->n ||
            !digest_equal(&files->blobs[i].digest, &files->blobs[i + 1].digest)) {
            files->blobs[kept++] = files->blobs[i];
        }
    }
    files->n = kept;
    return OK;
}

/* --- opening ---------------------------------------------------------------------------------- */

static enum error no_layout(const struct layout_files *files, const char *location,
                            struct reason *why)
{
    if (faccessat(files->descriptor, DOCKER_LIST, F_OK, 0) != 0) {
        return fail(why, ERROR_NOT_FOUND, "%s is not an image layout: it has no index.json",
                    location);
    }
    return fail(why, ERROR_INVALID,
                "%.200s has a " DOCKER_LIST ", but no index.json. Import a Docker archive without "
                "unpacking it; convert skopeo's format by `skopeo copy --all dir:OLD oci:NEW:TAG`",
                location);
}

const char *layout_location_name(const char *location)
{
    return strcmp(location, "-") == 0 ? "standard input" : location;
}

enum error layout_files_open(const char *location, struct layout_files **out, struct reason *why)
{
    struct layout_files *files;
    struct stat status;
    enum error error = OK;
    int descriptor = strcmp(location, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                                : open(location, O_RDONLY | O_CLOEXEC | O_NOCTTY);

    *out = NULL;
    if (descriptor < 0 || fstat(descriptor, &status) != 0) {
        error = errno == ENOENT ? fail(why, ERROR_NOT_FOUND, "%s does not exist", location)
                                : fail_errno(why, errno, "%s", location);
        if (descriptor >= 0) {
            close(descriptor);
        }
        return error;
    }
    files = memory_zero(sizeof *files);
    files->descriptor = descriptor;
    files->made = -1;
    files->is_archive = !S_ISDIR(status.st_mode);
    if (files->is_archive) {
        error = read_archive(files, why);
        if (error != OK) {
            reason_prefix(why, "%s", layout_location_name(location));
        }
    } else if (!layout_file_exists(files, LAYOUT_INDEX)) {
        error = no_layout(files, location, why);
    }
    if (error != OK) {
        layout_files_close(files);
        return error;
    }
    *out = files;
    return OK;
}

void layout_files_close(struct layout_files *files)
{
    if (files != NULL) {
        close(files->descriptor);
        if (files->made >= 0) {
            close(files->made);
        }
        free(files->blobs);
        free(files);
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Open a file of a directory. ERROR_NOT_FOUND. */
static enum error open_file(const struct layout_files *files, const char *path,
                            struct layout_place *out, struct reason *why)
{
    int descriptor =
        openat(files->descriptor, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct stat status;

    if (descriptor < 0) {
        return errno == ENOENT ? ERROR_NOT_FOUND
               : errno == ELOOP
                   ? fail(why, ERROR_INVALID,
                          "%s is a link, which is not allowed in an image layout", path)
                   : fail_errno(why, errno, "%s", path);
    }
    if (fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode)) {
        close(descriptor);
        return fail(why, ERROR_INVALID, "%s is not a file", path);
    }
    *out = (struct layout_place){
        .descriptor = descriptor, .size = (uint64_t)status.st_size, .is_own = true};
    return OK;
}

void layout_place_close(struct layout_place *place)
{
    if (place->is_own) {
        close(place->descriptor);
    }
    *place = (struct layout_place){.descriptor = -1};
}

bool layout_file_exists(const struct layout_files *files, enum layout_name name)
{
    return files->is_archive ? files->files[name].size > 0
                             : faccessat(files->descriptor, names[name], F_OK, 0) == 0;
}

enum error layout_place_read(const struct layout_place *place, struct buffer *out,
                             struct reason *why)
{
    size_t n = 0;
    enum error error;

    PRE(out->size == 0);
    buffer_reserve(out, (size_t)place->size);
    error =
        durable_read_at(place->descriptor, out->data, (size_t)place->size, place->offset, &n, why);
    buffer_set_size(out, n);
    return error;
}

enum error layout_file_read(const struct layout_files *files, enum layout_name name, size_t limit,
                            struct buffer *out, struct reason *why)
{
    struct layout_place place = files->files[name];
    enum error error = OK;

    buffer_init(out, limit + 1);
    if (!files->is_archive) {
        error = open_file(files, names[name], &place, why);
    } else if (place.size == 0) {
        error = ERROR_NOT_FOUND;
    }
    if (error != OK) {
        return error;
    }
    if (place.size > limit) {
        error = fail(why, ERROR_TOO_LARGE, "%s has more than %zu bytes", names[name], limit);
    } else {
        error = layout_place_read(&place, out, why);
    }
    layout_place_close(&place);
    return error;
}

enum error layout_blob_find(const struct layout_files *files, const struct digest *digest,
                            struct layout_place *out, struct reason *why)
{
    size_t low = 0, high = files->n;
    char path[LAYOUT_PATH_MAX];

    if (!files->is_archive) {
        layout_blob_path(digest, path);
        return open_file(files, path, out, why);
    }
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = layout_compare_digests(&files->blobs[middle].digest, digest);

        if (order == 0) {
            *out = (struct layout_place){.descriptor = files->blobs[middle].descriptor,
                                         .offset = files->blobs[middle].offset,
                                         .size = files->blobs[middle].size};
            return OK;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return ERROR_NOT_FOUND;
}

/* Visit the blobs of one algorithm in a directory. */
static enum error each_file(const struct layout_files *files, const char *algorithm,
                            layout_visit_blob visit, void *data, struct reason *why)
{
    char path[LAYOUT_PATH_MAX];
    struct dirent *entry;
    DIR *directory;
    int descriptor;

    snprintf(path, sizeof path, "blobs/%s", algorithm);
    descriptor = openat(files->descriptor, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        return errno == ENOENT ? OK : fail_errno(why, errno, "%s", path);
    }
    directory = fdopendir(descriptor);
    if (directory == NULL) {
        close(descriptor);
        return fail(why, ERROR_IO, "%s cannot be read", path);
    }
    while ((entry = readdir(directory)) != NULL) {
        struct digest digest;
        struct stat status;

        snprintf(path, sizeof path, "blobs/%s/%.128s", algorithm, entry->d_name);
        if (layout_blob_digest(path, &digest) &&
            fstatat(descriptor, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(status.st_mode)) {
            visit(data, &digest, (uint64_t)status.st_size);
        }
    }
    closedir(directory);
    return OK;
}

enum error layout_blobs_each(const struct layout_files *files, layout_visit_blob visit, void *data,
                             struct reason *why)
{
    enum error error;

    if (!files->is_archive) {
        error = each_file(files, "sha256", visit, data, why);
        return error != OK ? error : each_file(files, "sha512", visit, data, why);
    }
    for (size_t i = 0; i < files->n; i++) {
        visit(data, &files->blobs[i].digest, files->blobs[i].size);
    }
    return OK;
}

enum error layout_left_out_each(const struct layout_files *files, layout_visit_blob visit,
                                void *data, struct reason *why)
{
    struct buffer text;
    struct bytes rest;
    enum error error = layout_file_read(files, LAYOUT_LEFT_OUT, LEFT_OUT_MAX, &text, why);

    if (error == ERROR_NOT_FOUND) {
        error = OK;
    }
    rest = buffer_view(&text);
    while (error == OK && rest.size > 0) {
        ptrdiff_t end = bytes_find(rest, '\n');
        struct digest digest;

        if (end < 0 || digest_parse(bytes_slice(rest, 0, (size_t)end), &digest) != OK) {
            error = fail(why, ERROR_CORRUPT, "%s is damaged", names[LAYOUT_LEFT_OUT]);
        } else {
            visit(data, &digest, 0);
            rest = bytes_slice(rest, (size_t)end + 1, rest.size);
        }
    }
    buffer_release(&text);
    return error;
}

bool layout_files_is_docker(const struct layout_files *files)
{
    return files->made >= 0;
}
