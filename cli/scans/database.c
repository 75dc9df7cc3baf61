#include "cli/scans/database.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/backup/scratch.h"
#include "cli/quantity.h"
#include "cli/scans/tool.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"
#include "node/remotes/upstream/reader.h"
#include "node/remotes/upstream/reader_blob.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <unistd.h>

constexpr size_t PIECE_SIZE = 64 << 10;
constexpr int64_t ARCHIVE_MAX = (int64_t)8 << 30;
constexpr uint64_t AHEAD_MS = 24 * 3600 * 1000; /* Clocks may differ by so much. */
constexpr uint64_t REFUSED_MS = 15 * 60 *
                                1000; /* Then it is tried again: the cause may have been here. */

struct load {
    const struct tool *tool;
    struct reader *reader;
    char *repository;
    struct digest manifest, layer;
    uint64_t size; /* The size of the layer. */
    struct tool_database made;
    bool has_arrived;
    /* While it is unpacked. */
    int archive, folder;
    const char *const *files;
};

/* --- fetching --------------------------------------------------------------------------------- */

static enum error find_layer(struct load *load, struct bytes text, struct reason *why)
{
    json_t *manifest = NULL;
    enum error error = json_parse(text, text.size, &manifest, why);
    const json_t *layers = json_object_get(manifest, "layers"), *layer = json_array_get(layers, 0);
    int64_t size = json_member_int(layer, "size", -1);

    if (error == OK && (json_array_size(layers) != 1 || size <= 0 || size > ARCHIVE_MAX ||
                        digest_parse(json_member_bytes(layer, "digest"), &load->layer) != OK)) {
        error = fail(why, ERROR_INVALID, "it is not an artifact with one layer of at most %s",
                     CLI_SIZE((uint64_t)ARCHIVE_MAX));
    }
    load->size = (uint64_t)size;
    json_decref(manifest);
    return error;
}

static enum error read_manifest(struct load *load, struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];
    struct upstream_ask ask = {
        .kind = UPSTREAM_MANIFEST, .repository = load->repository, .reference = digest};
    struct reader_answer answer;
    enum error error;

    digest_format(&load->manifest, digest);
    error = reader_ask(load->reader, &ask, &answer, why);
    if (error == OK) {
        error = find_layer(load, answer.is.body, why);
    }
    reader_answer_release(&answer);
    return error;
}

static enum error download(const struct load *load, int file, struct reason *why)
{
    char text[DIGEST_TEXT_MAX];
    struct reader_blob_ask ask = {
        .repository = load->repository, .digest = text, .size = load->size};
    uint8_t piece[PIECE_SIZE];
    struct reader_blob *blob;
    struct hasher hasher;
    struct digest digest;
    uint64_t offset = 0;
    size_t n = 1;
    enum error error;

    digest_format(&load->layer, text);
    error = reader_blob_open(load->reader, &ask, &blob, why);
    if (error != OK) {
        return error;
    }
    hasher_init(&hasher, load->layer.algorithm);
    while (error == OK && n > 0) {
        error = reader_blob_read(blob, piece, sizeof piece, &n, why);
        if (error == OK) {
            hasher_update(&hasher, bytes_of(piece, n));
            error = durable_write_at(file, bytes_of(piece, n), offset, why);
            offset += n;
        }
    }
    hasher_peek(&hasher, &digest);
    reader_blob_close(blob);
    return error == OK && !digest_equal(&digest, &load->layer)
               ? fail(why, ERROR_DIGEST, "its layer does not match the digest %s", text)
               : error;
}

/* Sets load->archive: the plain tar, in a file without a name. */
static enum error fetch(struct load *load, struct reason *why)
{
    char path[PATH_MAX + sizeof "/layer"];
    enum error error;
    int file;

    snprintf(path, sizeof path, "%s/layer", load->made.directory);
    file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0) {
        return fail_errno(why, errno, "create a file in %.300s", load->made.directory);
    }
    (void)unlink(path);
    error = download(load, file, why);
    load->has_arrived = error == OK;
    if (error == OK) {
        error = spool_archive(file, &load->archive, why);
    }
    close(file);
    return error;
}

/* --- unpacking -------------------------------------------------------------------------------- */

static enum error copy_out(const struct load *load, const struct tar_entry *entry,
                           struct reason *why)
{
    int file = openat(load->folder, entry->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    off_t offset = (off_t)entry->offset, end = (off_t)(entry->offset + entry->size);
    enum error error = OK;

    if (file < 0) {
        return fail_errno(why, errno, "unpack %s", entry->path);
    }
    while (error == OK && offset < end) {
        ssize_t n = sendfile(file, load->archive, &offset, (size_t)(end - offset));

        if (n == 0) {
            error = fail(why, ERROR_CORRUPT, "%s is truncated", entry->path);
        } else if (n < 0 && errno != EINTR) {
            error = fail_errno(why, errno, "unpack %s", entry->path);
        }
    }
    close(file);
    return error;
}

/* Only the files that the tool needs, so that no name in the archive can do harm. */
static enum error take_entry(void *data, const struct tar_entry *entry, struct reason *why)
{
    const struct load *load = data;

    for (size_t i = 0; entry->kind == TAR_FILE && load->files[i] != NULL; i++) {
        if (strcmp(entry->path, load->files[i]) == 0) {
            return copy_out(load, entry, why);
        }
    }
    return OK;
}

static enum error unpack(struct load *load, struct reason *why)
{
    char path[PATH_MAX + NAME_MAX];
    const char *folder;
    enum error error;

    load->files = tool_database_files(load->tool, &load->made, &folder);
    snprintf(path, sizeof path, "%s/%s", load->made.directory, folder);
    error = durable_make_directory(path, why);
    if (error != OK) {
        return error;
    }
    load->folder = open(path, O_DIRECTORY | O_CLOEXEC);
    if (load->folder < 0) {
        return fail_errno(why, errno, "open %.300s", path);
    }
    error = tar_read(load->archive, take_entry, load, why);
    for (size_t i = 0; error == OK && load->files[i] != NULL; i++) {
        if (faccessat(load->folder, load->files[i], F_OK, 0) != 0) {
            error = fail(why, ERROR_INVALID, "it has no file %s, so it is not a %s for %s",
                         load->files[i], load->made.is_java_index ? "Java index" : "database",
                         load->tool->name);
        }
    }
    close(load->folder);
    return error;
}

/* --- loading ---------------------------------------------------------------------------------- */

/* No result replaces that of a later database, so one from the future would stop all scans. */
static enum error check_time(uint64_t time_ms, uint64_t loaded_ms, struct reason *why)
{
    if (time_ms > clock_wall_ms() + AHEAD_MS) {
        return fail(why, ERROR_INVALID, "its time, %s, is in the future", CLI_TIME(time_ms));
    }
    return time_ms >= loaded_ms
               ? OK
               : fail(why, ERROR_INVALID, "it was built at %s, before the loaded one from %s",
                      CLI_TIME(time_ms), CLI_TIME(loaded_ms));
}

static enum error make(struct load *load, const struct tool_database *loaded, struct reason *why)
{
    enum error error = read_manifest(load, why);

    if (error == OK) {
        error = scratch_make(load->made.directory, why);
    }
    if (error == OK) {
        error = fetch(load, why);
    }
    if (error == OK) {
        error = unpack(load, why);
        close(load->archive);
    }
    if (error == OK) {
        error = tool_database_open(load->tool, &load->made, loaded, why);
    }
    return error == OK ? check_time(load->made.time_ms, loaded->time_ms, why) : error;
}

static void unload(struct tool_database *database)
{
    scratch_remove(database->directory);
    json_decref(database->probes);
    *database = (struct tool_database){.time_ms = 0};
}

static enum error replace(struct database *database, struct load *load, struct reason *why)
{
    enum error error = make(load, &database->loaded, why);

    if (error == OK) {
        unload(&database->loaded);
        database->loaded = load->made;
        database->digest = load->manifest;
        return OK;
    }
    unload(&load->made);
    if (load->has_arrived) {
        database->refused = load->manifest;
        database->refused_until_ms = clock_monotonic_ms() + REFUSED_MS;
        database->refusal = *why;
        return ERROR_INVALID;
    }
    return error;
}

static enum error resolve(struct load *load, const char *tag, struct reason *why)
{
    struct upstream_ask ask = {
        .kind = UPSTREAM_TAG, .repository = load->repository, .reference = tag};
    struct reader_answer answer;
    enum error error = reader_ask(load->reader, &ask, &answer, why);

    load->manifest = answer.is.digest;
    reader_answer_release(&answer);
    return error;
}

enum error database_refresh(struct database *database, const struct tool *tool,
                            struct reader *reader, const char *name, struct reason *why)
{
    const char *colon = strrchr(name, ':');
    struct load load = {
        .tool = tool, .reader = reader, .made.is_java_index = database->is_java_index};
    struct reason cause = {""};
    enum error error;

    if (colon == NULL) {
        return fail(why, ERROR_INVALID, "the database %.200s is not REPOSITORY:TAG", name);
    }
    load.repository = bytes_to_string(bytes_of(name, (size_t)(colon - name)));
    error = resolve(&load, colon + 1, &cause);
    if (error == OK && digest_equal(&load.manifest, &database->refused) &&
        clock_monotonic_ms() < database->refused_until_ms) {
        cause = database->refusal;
        error = ERROR_INVALID;
    } else if (error == OK && !digest_equal(&load.manifest, &database->digest)) {
        error = replace(database, &load, &cause);
    }
    free(load.repository);
    return error == OK ? OK : fail(why, error, "cannot load %.200s: %s", name, cause.text);
}

void database_release(struct database *database)
{
    unload(&database->loaded);
    *database = (struct database){.is_java_index = database->is_java_index};
}
