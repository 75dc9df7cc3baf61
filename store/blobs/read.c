/* Reading blobs, and setting damaged ones aside. Content that does not match its digest is never
 * returned: the file is moved to quarantine/, where an operator can examine it, and the blob counts
 * as missing. */

#include "store/blobs/read.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/findings.h"
#include "store/blobs/path.h"
#include "store/blobs/private.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned READ_PIECE = 256 * 1024;

/* A file that cannot be opened blocks the name for a good copy, so it counts as damaged, unless the
 * process lacks memory or descriptors. */
static enum error blob_unopened(struct blob_store *store, const struct digest *digest, int code,
                                struct reason *why)
{
    bool is_damage = code == EACCES || code == EPERM || code == ELOOP || code == EISDIR ||
                     code == EIO;
    char path[BLOB_PATH_MAX];
    struct reason found;
    enum error error;
    int fd = -1;

    blob_path(digest, path);
    error = fail_errno(&found, code, "open blob %s", path + 3);
    if (is_damage) {
        fd = openat(blob_directory(store, digest), path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    }
    if (fd >= 0) {
        LOG_ERROR("%s", found.text);
        error = blob_damaged(store, digest, fd, &found);
        close(fd);
    }
    if (why != NULL) {
        *why = found;
    }
    return error;
}

enum error blob_open(struct blob_store *store, const struct digest *digest, int *fd, uint64_t *size,
                     struct reason *why)
{
    char path[BLOB_PATH_MAX];
    struct stat info;

    blob_path(digest, path);
    *fd = openat(blob_directory(store, digest), path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (*fd < 0 && errno == ENOENT) {
        return fail(why, ERROR_NOT_FOUND, "blob %s is not on this node", path + 3);
    }
    if (*fd < 0) {
        return blob_unopened(store, digest, errno, why);
    }
    if (fstat(*fd, &info) != 0 || !S_ISREG(info.st_mode)) {
        close(*fd);
        *fd = -1;
        return blob_unopened(store, digest, EISDIR, why);
    }
    *size = (uint64_t)info.st_size;
    return OK;
}

bool blob_exists(struct blob_store *store, const struct digest *digest)
{
    char path[BLOB_PATH_MAX];

    blob_path(digest, path);
    return faccessat(blob_directory(store, digest), path, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool has_size_at(int directory, const char *path, uint64_t size)
{
    struct stat info;

    return fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(info.st_mode) &&
           (uint64_t)info.st_size == size;
}

bool blob_has_size(struct blob_store *store, const struct digest *digest, uint64_t size)
{
    char path[BLOB_PATH_MAX];

    blob_path(digest, path);
    return has_size_at(blob_directory(store, digest), path, size);
}

bool blob_file_has_size(const char *path, uint64_t size)
{
    return has_size_at(AT_FDCWD, path, size);
}

bool blob_has_size_in(const char *directory, const struct digest *digest, uint64_t size)
{
    char path[PATH_MAX], name[BLOB_PATH_MAX];

    blob_path(digest, name);
    return snprintf(path, sizeof path, "%s/blobs/%s/%s", directory,
                    digest_algorithm_name(digest->algorithm), name) < (int)sizeof path &&
           blob_file_has_size(path, size);
}

enum error blob_hash_file(int fd, enum digest_algorithm algorithm, struct digest *out,
                          struct chunk_sums *sums, struct reason *why)
{
    uint8_t *piece = memory_alloc(READ_PIECE);
    struct hasher hasher;
    uint64_t offset = 0;
    enum error error;
    int code;
    size_t n;

    hasher_init(&hasher, algorithm);
    if (sums != NULL) {
        chunk_sums_clear(sums);
    }
    do {
        error = durable_read_at(fd, piece, READ_PIECE, offset, &n, why);
        code = errno;
        hasher_update(&hasher, bytes_of(piece, n));
        if (sums != NULL) {
            chunk_sums_update(sums, bytes_of(piece, n));
        }
        offset += n;
    } while (error == OK && n == READ_PIECE);
    hasher_peek(&hasher, out);
    free(piece);
    errno = code;
    return error;
}

static enum error quarantine(struct blob_store *store, const struct digest *digest, int fd,
                             struct reason *why)
{
    char path[BLOB_PATH_MAX], name[DIGEST_HEX_MAX + 20];
    int directory = blob_directory(store, digest);
    struct stat opened, named;
    enum error error = OK;
    bool is_moved = false;

    blob_path(digest, path);
    snprintf(name, sizeof name, "%s.%016llx", path + 3, (unsigned long long)random_u64());
    uv_mutex_lock(&store->lock);
    if (fstat(fd, &opened) == 0 && fstatat(directory, path, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
        opened.st_ino == named.st_ino) {
        FAILPOINT("quarantine.before_rename");
        if (renameat(directory, path, store->quarantine, name) != 0) {
            error = fail_errno(why, errno, "move damaged blob %s to quarantine/", path + 3);
        } else {
            FAILPOINT("quarantine.after_rename");
            is_moved = true;
            blob_note(store, digest, false);
        }
    }
    uv_mutex_unlock(&store->lock);
    if (is_moved) {
        LOG_ERROR("blob %s is damaged: moved to quarantine/%s", path + 3, name);
        atomic_fetch_add(&store->quarantined, 1);
        /* If a sync fails, a power cut may bring the damaged file back; it is then found again. */
        (void)fsync(store->quarantine);
        (void)blob_shard_sync(directory, path, NULL);
    }
    return error;
}

enum error blob_damaged(struct blob_store *store, const struct digest *digest, int fd,
                        struct reason *why)
{
    char text[DIGEST_TEXT_MAX];
    enum error error = quarantine(store, digest, fd, why);

    digest_format(digest, text);
    return error == OK
               ? fail(why, ERROR_CORRUPT,
                      "the copy of %s on this node does not match its digest; it was moved to "
                      "quarantine/",
                      text)
               : error;
}

enum error blob_unread(struct blob_store *store, const struct digest *digest, int fd, int code,
                       struct reason *why)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    if (code != EIO) {
        return fail_errno(why, code, "read blob %s", text);
    }
    LOG_ERROR("blob %s cannot be read from the disk", text);
    return blob_damaged(store, digest, fd, why);
}

static enum error load_checked(struct blob_store *store, const struct digest *digest, int fd,
                               size_t size, struct buffer *out, struct reason *why)
{
    struct digest actual;
    enum error error;
    size_t n;

    buffer_reserve(out, size);
    error = durable_read_at(fd, out->data, size, 0, &n, why);
    if (error == OK) {
        digest_of(digest->algorithm, bytes_of(out->data, n), &actual);
        error = digest_equal(&actual, digest) ? OK : blob_damaged(store, digest, fd, why);
    } else {
        error = blob_unread(store, digest, fd, errno, why);
    }
    buffer_set_size(out, error == OK ? n : 0);
    return error;
}

enum error blob_load_beginning(struct blob_store *store, const struct digest *digest, size_t size,
                               struct buffer *out, struct reason *why)
{
    uint64_t whole = 0;
    enum error error;
    size_t n = 0;
    int fd = -1;

    buffer_init(out, size);
    error = blob_open(store, digest, &fd, &whole, why);
    if (error != OK) {
        return error;
    }
    buffer_reserve(out, size);
    if (durable_read_at(fd, out->data, size, 0, &n, why) != OK) {
        error = blob_unread(store, digest, fd, errno, why);
    } else if (n < size) {
        error = fail(why, ERROR_INVALID, "blob has fewer than %zu bytes", size);
    }
    buffer_set_size(out, error == OK ? n : 0);
    close(fd);
    return error;
}

enum error blob_load(struct blob_store *store, const struct digest *digest, size_t limit,
                     struct buffer *out, struct reason *why)
{
    uint64_t size = 0;
    enum error error;
    int fd = -1;

    buffer_init(out, limit);
    error = blob_open(store, digest, &fd, &size, why);
    if (error != OK) {
        return error;
    }
    if (size > limit) {
        error = fail(why, ERROR_TOO_LARGE, "blob has %llu bytes, over the limit of %zu",
                     (unsigned long long)size, limit);
    } else {
        error = load_checked(store, digest, fd, (size_t)size, out, why);
    }
    close(fd);
    return error;
}
