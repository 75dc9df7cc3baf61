/* The file of sums beside a large blob. Saving replaces an older file: sums are derived data, and
 * the newest, computed from verified content, are the best. */

#include "store/blobs/sums.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/path.h"
#include "store/blobs/private.h"
#include "store/blobs/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void blob_sums_path(const struct digest *digest, char path[BLOB_SUMS_PATH_MAX])
{
    char blob[BLOB_PATH_MAX];

    blob_path(digest, blob);
    snprintf(path, BLOB_SUMS_PATH_MAX, "%s.sums", blob);
}

static enum error sums_write(struct blob_store *store, const struct digest *digest,
                             struct bytes content, struct reason *why)
{
    char name[STAGING_NAME_MAX], path[BLOB_SUMS_PATH_MAX];
    enum error error;
    int fd;

    error = staging_create(store, name, &fd, why);
    if (error != OK) {
        return error;
    }
    error = durable_write_at(fd, content, 0, why);
    if (close(fd) != 0 && error == OK) {
        error = fail_errno(why, errno, "close the checksum file");
    }
    blob_sums_path(digest, path);
    if (error == OK && renameat(store->uploads, name, blob_directory(store, digest), path) != 0) {
        error = fail_errno(why, errno, "move the checksum file to %s", path);
    }
    if (error != OK) {
        staging_remove(store, name);
    }
    return error;
}

void blob_sums_save(struct blob_store *store, const struct digest *digest,
                    const struct chunk_sums *sums)
{
    struct buffer content;
    struct reason why;

    if (sums->size <= CHUNK_SIZE) {
        return;
    }
    chunk_sums_pack(sums, digest, &content);
    if (sums_write(store, digest, buffer_view(&content), &why) != OK) {
        LOG_WARN("cannot store the chunk checksums: %s", why.text);
    }
    buffer_release(&content);
}

enum error blob_sums_read(int fd, uint64_t offset, const struct digest *digest, uint64_t size,
                          struct chunk_sums *out)
{
    size_t limit = chunk_sums_file_size(size), n;
    uint8_t *content = memory_alloc(limit + 1);
    enum error error = durable_read_at(fd, content, limit + 1, offset, &n, NULL);

    if (error == OK) {
        error = chunk_sums_unpack(bytes_of(content, n), digest, size, out);
    }
    free(content);
    return error == OK ? OK : ERROR_CORRUPT;
}

enum error blob_sums_load(struct blob_store *store, const struct digest *digest, uint64_t size,
                          struct chunk_sums *out)
{
    char path[BLOB_SUMS_PATH_MAX];
    enum error error;
    int fd;

    blob_sums_path(digest, path);
    fd = openat(blob_directory(store, digest), path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return ERROR_NOT_FOUND;
    }
    error = blob_sums_read(fd, 0, digest, size, out);
    close(fd);
    return error;
}
