#include "cli/transfer/layout_writer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/transfer/source.h"
#include "cli/transfer/tar.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

constexpr size_t PIECE_SIZE = 1 << 20;
#define PART_NAME "caisson.part" /* The blob that is being written to a directory. */

struct layout_writer {
    char *location, *part; /* part: the file being written. */
    bool is_archive;
    int descriptor; /* The open file of part. */
    uint64_t end;   /* In an archive: the end of its last complete entry. */
    const struct digest_set *wanted;
    struct digest_set have; /* The blobs of an archive. */
    uint8_t *piece;
};

static char *join(const char *directory, const char *name)
{
    size_t size = strlen(directory) + strlen(name) + 2;
    char *path = memory_alloc(size);

    snprintf(path, size, "%s%s", directory, name);
    return path;
}

/* Add the name of the written file to the reason. */
static enum error name_part(const struct layout_writer *writer, enum error error,
                            struct reason *why)
{
    if (error != OK) {
        reason_prefix(why, "%s", writer->part);
    }
    return error;
}

/* --- continuing an earlier attempt ------------------------------------------------------------ */

static enum error hash_file(struct layout_writer *writer, uint64_t offset, uint64_t size,
                            const struct digest *digest, struct reason *why)
{
    struct hasher hasher;
    struct digest found;
    enum error error = OK;
    size_t n = 1;

    hasher_init(&hasher, digest->algorithm);
    while (size > 0 && n > 0 && error == OK) {
        error = durable_read_at(writer->descriptor, writer->piece,
                                size < PIECE_SIZE ? (size_t)size : PIECE_SIZE, offset, &n, why);
        hasher_update(&hasher, bytes_of(writer->piece, n));
        offset += n;
        size -= n;
    }
    hasher_peek(&hasher, &found);
    return error == OK && !digest_equal(&found, digest) ? ERROR_DIGEST : error;
}

/* Keep the complete entries of an earlier attempt, up to the first useless one. After a power
 * failure, a file may have its size but not its content, and another export may have been started
 * here. */
static enum error keep_entry(void *data, const struct tar_entry *entry, struct reason *why)
{
    struct layout_writer *writer = data;
    struct digest digest;
    enum error error;

    if (entry->kind != TAR_FILE || !layout_blob_digest(entry->path, &digest) ||
        !digest_set_has(writer->wanted, &digest)) {
        return ERROR_CANCELED;
    }
    error = hash_file(writer, entry->offset, entry->size, &digest, why);
    if (error == OK) {
        digest_set_add(&writer->have, &digest);
        writer->end = entry->offset + entry->size + tar_padding(entry->size);
    }
    return error;
}

/* --- opening ---------------------------------------------------------------------------------- */

/* Accept only a directory that may be written to. */
static enum error check_directory(const struct layout_writer *writer, struct reason *why)
{
    DIR *directory = opendir(writer->location);
    struct dirent *entry;
    bool is_ours = false, is_empty = true;

    if (directory == NULL) {
        return fail_errno(why, errno, "%s", writer->location);
    }
    while ((entry = readdir(directory)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            is_empty = false;
            is_ours = is_ours || strcmp(entry->d_name, PART_NAME) == 0 ||
                      strcmp(entry->d_name, layout_file_name(LAYOUT_LIST)) == 0;
        }
    }
    closedir(directory);
    return is_empty || is_ours ? OK
                               : fail(why, ERROR_EXISTS,
                                      "%s contains files that are not from an earlier export: "
                                      "choose an empty directory",
                                      writer->location);
}

/* Call make for each directory of blobs: durable_make_directory() at the start,
 * durable_sync_directory() at the end. */
static enum error each_directory(const struct layout_writer *writer,
                                 enum error (*make)(const char *path, struct reason *why),
                                 struct reason *why)
{
    static const char *const names[] = {"blobs/sha256", "blobs/sha512"};
    enum error error = OK;

    for (size_t i = 0; i < 2 && error == OK; i++) {
        char *path = join(writer->location, names[i]);

        error = make(path, why);
        free(path);
    }
    return error;
}

static enum error open_part(struct layout_writer *writer, struct reason *why)
{
    writer->descriptor = open(writer->part, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0666);
    if (writer->descriptor < 0) {
        return fail_errno(why, errno, "%s", writer->part);
    }
    if (flock(writer->descriptor, LOCK_EX | LOCK_NB) != 0) {
        close(writer->descriptor);
        writer->descriptor = -1;
        return fail(why, ERROR_BUSY, "another export is writing to %s", writer->part);
    }
    return OK;
}

static enum error open_archive(struct layout_writer *writer, struct reason *why)
{
    enum error error = open_part(writer, why);
    struct stat status;

    if (error != OK) {
        return error;
    }
    if (tar_read(writer->descriptor, keep_entry, writer, NULL) == ERROR_UNSUPPORTED &&
        fstat(writer->descriptor, &status) == 0 && status.st_size > 0) {
        close(writer->descriptor);
        writer->descriptor = -1;
        return fail(why, ERROR_EXISTS, "%s was not written by an export: move it elsewhere",
                    writer->part);
    }
    return ftruncate(writer->descriptor, (off_t)writer->end) == 0
               ? OK
               : fail_errno(why, errno, "%s", writer->part);
}

static enum error open_directory(struct layout_writer *writer, struct reason *why)
{
    enum error error = durable_make_directory(writer->location, why);

    if (error == OK) {
        error = check_directory(writer, why);
    }
    if (error == OK) {
        error = open_part(writer, why);
    }
    return error == OK ? each_directory(writer, durable_make_directory, why) : error;
}

enum error layout_writer_open(const char *location, const struct digest_set *wanted,
                              struct layout_writer **out, struct reason *why)
{
    struct layout_writer *writer = memory_zero(sizeof *writer);
    size_t size = strlen(location);
    struct stat status;
    enum error error;
    bool exists = stat(location, &status) == 0;

    writer->is_archive = (size == 0 || location[size - 1] != '/') &&
                         !(exists && S_ISDIR(status.st_mode));
    writer->location = join(location, writer->is_archive || location[size - 1] == '/' ? "" : "/");
    writer->part = join(writer->location, writer->is_archive ? ".part" : PART_NAME);
    writer->wanted = wanted;
    writer->descriptor = -1;
    writer->piece = memory_alloc(PIECE_SIZE);
    if (exists && writer->is_archive && !S_ISREG(status.st_mode)) {
        error = fail(why, ERROR_INVALID, "%s is neither a file nor a directory", location);
    } else {
        error = writer->is_archive ? open_archive(writer, why) : open_directory(writer, why);
    }
    if (error != OK) {
        layout_writer_close(writer);
        return error;
    }
    *out = writer;
    return OK;
}

void layout_writer_close(struct layout_writer *writer)
{
    if (writer == NULL) {
        return;
    }
    if (writer->descriptor >= 0) {
        if (writer->is_archive && writer->end == 0) {
            unlink(writer->part);
        }
        close(writer->descriptor);
    }
    digest_set_release(&writer->have);
    free(writer->location);
    free(writer->part);
    free(writer->piece);
    free(writer);
}

/* --- blobs ------------------------------------------------------------------------------------ */

static char *blob_path(const struct layout_writer *writer, const struct digest *digest)
{
    char name[LAYOUT_PATH_MAX];

    layout_blob_path(digest, name);
    return join(writer->location, name);
}

bool layout_writer_has(const struct layout_writer *writer, const struct digest *digest,
                       uint64_t size)
{
    struct stat status;
    char *path;
    bool is_there;

    if (writer->is_archive) {
        return digest_set_has(&writer->have, digest);
    }
    path = blob_path(writer, digest);
    /* Blobs get their names when they are complete and synced. */
    is_there = lstat(path, &status) == 0 && S_ISREG(status.st_mode) &&
               (uint64_t)status.st_size == size;
    free(path);
    return is_there;
}

uint64_t layout_writer_room(const struct layout_writer *writer)
{
    struct statvfs status;

    return fstatvfs(writer->descriptor, &status) == 0 ? (uint64_t)status.f_bavail * status.f_frsize
                                                      : UINT64_MAX;
}

/* Copy the whole stream to this offset of the file. */
static enum error copy(struct layout_writer *writer, uint64_t at, uint64_t size,
                       const struct digest *digest, struct source_stream *stream,
                       struct reason *why)
{
    struct hasher hasher;
    struct digest found;
    enum error error = OK;
    uint64_t taken = 0;
    size_t n = 1;

    hasher_init(&hasher, digest->algorithm);
    while (error == OK && n > 0 && taken <= size) {
        n = 0;
        error = stream->read(stream, writer->piece, PIECE_SIZE, &n, why);
        if (error == OK && n > 0) {
            hasher_update(&hasher, bytes_of(writer->piece, n));
            error = name_part(
                writer,
                durable_write_at(writer->descriptor, bytes_of(writer->piece, n), at + taken, why),
                why);
            taken += n;
        }
    }
    hasher_peek(&hasher, &found);
    return error == OK && (taken != size || !digest_equal(&found, digest))
               ? fail(why, ERROR_DIGEST, "the received content does not match its digest")
               : error;
}

static enum error take_entry(struct layout_writer *writer, const struct digest *digest,
                             uint64_t size, struct source_stream *stream, struct reason *why)
{
    char path[LAYOUT_PATH_MAX];
    struct buffer header;
    uint64_t start = writer->end;
    enum error error;

    layout_blob_path(digest, path);
    buffer_init(&header, 8 * TAR_BLOCK);
    tar_header(&header, path, size);
    error = name_part(writer,
                      durable_write_at(writer->descriptor, buffer_view(&header), start, why), why);
    start += header.size;
    buffer_release(&header);
    if (error == OK) {
        error = copy(writer, start, size, digest, stream, why);
    }
    if (error == OK) {
        digest_set_add(&writer->have, digest);
        writer->end = start + size + tar_padding(size);
    }
    /* Fills the last block with zeros, or removes an incomplete entry. */
    if (ftruncate(writer->descriptor, (off_t)writer->end) != 0 && error == OK) {
        error = fail_errno(why, errno, "%s", writer->part);
    }
    return error;
}

/* Rename the written file to the blob's path, and open a new one for the next blob. */
static enum error take_file(struct layout_writer *writer, const struct digest *digest,
                            uint64_t size, struct source_stream *stream, struct reason *why)
{
    char *path = blob_path(writer, digest);
    enum error error = ftruncate(writer->descriptor, 0) == 0
                           ? copy(writer, 0, size, digest, stream, why)
                           : fail_errno(why, errno, "%s", writer->part);

    if (error != OK) {
        (void)!ftruncate(writer->descriptor, 0);
    } else if (fdatasync(writer->descriptor) != 0 || rename(writer->part, path) != 0) {
        error = fail_errno(why, errno, "%s", path);
    } else {
        close(writer->descriptor);
        error = open_part(writer, why);
    }
    free(path);
    return error;
}

enum error layout_writer_take(struct layout_writer *writer, const struct digest *digest,
                              uint64_t size, struct source_stream *stream, struct reason *why)
{
    return writer->is_archive ? take_entry(writer, digest, size, stream, why)
                              : take_file(writer, digest, size, stream, why);
}

struct memory_stream {
    struct source_stream stream;
    struct bytes rest;
};

static enum error read_memory(struct source_stream *stream, void *data, size_t size, size_t *n,
                              struct reason *)
{
    struct bytes *rest = &container_of(stream, struct memory_stream, stream)->rest;

    *n = size < rest->size ? size : rest->size;
    if (*n > 0) {
        memcpy(data, rest->data, *n);
        *rest = bytes_slice(*rest, *n, rest->size);
    }
    return OK;
}

enum error layout_writer_put(struct layout_writer *writer, const struct digest *digest,
                             struct bytes content, struct reason *why)
{
    struct memory_stream memory = {{.read = read_memory}, content};

    return layout_writer_take(writer, digest, content.size, &memory.stream, why);
}

/* --- the end ---------------------------------------------------------------------------------- */

static enum error sync_parent(const char *path, struct reason *why)
{
    char *copy_of_path = memory_string(path);
    enum error error = durable_sync_directory(dirname(copy_of_path), why);

    free(copy_of_path);
    return error;
}

static enum error finish_archive(struct layout_writer *writer,
                                 const struct bytes files[LAYOUT_NAMES], struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i <= LAYOUT_NAMES && error == OK; i++) {
        struct buffer header;

        buffer_init(&header, 8 * TAR_BLOCK);
        if (i == LAYOUT_NAMES) {
            tar_end(&header);
        } else if (files[i].size > 0) {
            tar_header(&header, layout_file_name((enum layout_name)i), files[i].size);
        }
        error = durable_write_at(writer->descriptor, buffer_view(&header), writer->end, why);
        writer->end += header.size;
        buffer_release(&header);
        if (error == OK && i < LAYOUT_NAMES && files[i].size > 0) {
            error = durable_write_at(writer->descriptor, files[i], writer->end, why);
            writer->end += files[i].size + tar_padding(files[i].size);
        }
    }
    if (error != OK) {
        return name_part(writer, error, why);
    }
    if (fdatasync(writer->descriptor) != 0 || rename(writer->part, writer->location) != 0) {
        return fail_errno(why, errno, "%s", writer->location);
    }
    return sync_parent(writer->location, why);
}

static void remove_unwanted(void *data, const struct digest *digest, uint64_t size)
{
    const struct layout_writer *writer = data;

    (void)size;
    if (!digest_set_has(writer->wanted, digest)) {
        char *path = blob_path(writer, digest);

        unlink(path);
        free(path);
    }
}

/* The index is written last: until then, it lists the old content of the directory. */
static enum error finish_directory(struct layout_writer *writer,
                                   const struct bytes files[LAYOUT_NAMES], struct reason *why)
{
    static const enum layout_name order[] = {LAYOUT_MARK, LAYOUT_LEFT_OUT, LAYOUT_LIST,
                                             LAYOUT_INDEX};
    struct layout_files *written;
    enum error error = each_directory(writer, durable_sync_directory, why);

    for (size_t i = 0; i < LAYOUT_NAMES && error == OK; i++) {
        const char *name = layout_file_name(order[i]);

        if (files[order[i]].size > 0) {
            error = durable_write(writer->location, name, 0644, files[order[i]], why);
        } else {
            char *path = join(writer->location, name);

            unlink(path);
            free(path);
        }
    }
    if (error == OK) {
        error = layout_files_open(writer->location, &written, why);
    }
    if (error == OK) {
        error = layout_blobs_each(written, remove_unwanted, writer, why);
        layout_files_close(written);
        unlink(writer->part);
    }
    return error;
}

enum error layout_writer_finish(struct layout_writer *writer,
                                const struct bytes files[LAYOUT_NAMES], struct reason *why)
{
    return writer->is_archive ? finish_archive(writer, files, why)
                              : finish_directory(writer, files, why);
}
