/* The last steps of the commit order, and small blobs written in one call.
 *
 *   rename -> sync the directory -> the node holds the blob
 *     |         '- fails: remove the name again, ERROR_IO
 *     '- name taken: verify that file; good: held; damaged: to quarantine/, and rename again
 *
 * That rename never replaces a file. After a failed sync the name is removed, because a later copy
 * must not rely on an entry that a power cut may lose. The staging file is gone in any case. */

#include "store/blobs/place.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/marks.h"
#include "store/blobs/path.h"
#include "store/blobs/private.h"
#include "store/blobs/staging.h"
#include "store/blobs/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Without RENAME_NOREPLACE (some network file systems) a link does the same in two steps. */
static int rename_new(int from_directory, const char *from, int to_directory, const char *to)
{
    if (renameat2(from_directory, from, to_directory, to, RENAME_NOREPLACE) == 0) {
        return 0;
    }
    if (errno != EINVAL && errno != ENOSYS) {
        return -1;
    }
    if (linkat(from_directory, from, to_directory, to, 0) != 0) {
        return -1;
    }
    unlinkat(from_directory, from, 0);
    return 0;
}

/* What a rename has put under a blob's name. */
struct placed {
    ino_t inode;
    uint64_t changes; /* The count in its struct mark_slot. */
};

/* Remove the name, unless it may now belong to another file, or the file may have been claimed: the
 * claim syncs the directory itself. */
static void place_undo(struct blob_store *store, const struct digest *digest, const char *path,
                       const struct placed *placed)
{
    int directory = blob_directory(store, digest);
    struct stat info;

    uv_mutex_lock(&store->lock);
    if (fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW) == 0 && info.st_ino == placed->inode &&
        mark_slot_of(store, digest)->changes == placed->changes) {
        unlinkat(directory, path, 0);
    }
    uv_mutex_unlock(&store->lock);
}

/* Only the rename: OK, ERROR_EXISTS if the name is taken, or another error. */
static enum error place_name(struct blob_store *store, const char *staging,
                             const struct digest *digest, const char *path, struct placed *placed,
                             struct reason *why)
{
    int directory = blob_directory(store, digest), rv, code;
    struct stat info = {.st_ino = 0};

    FAILPOINT("blob.before_rename");
    uv_mutex_lock(&store->lock);
    rv = rename_new(store->uploads, staging, directory, path);
    code = errno;
    if (rv == 0) {
        mark_set(store, digest);
        (void)fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW);
        *placed = (struct placed){info.st_ino, mark_slot_of(store, digest)->changes};
    }
    uv_mutex_unlock(&store->lock);
    FAILPOINT("blob.after_rename");
    if (rv != 0 && code != EEXIST) {
        return staging_fault(fail_errno(why, code, "move a file into blobs/%s/%.2s",
                                        digest_algorithm_name(digest->algorithm), path));
    }
    return rv == 0 ? OK : ERROR_EXISTS;
}

/* One attempt, with the same results. */
static enum error place_once(struct blob_store *store, const char *staging,
                             const struct digest *digest, const char *path, struct reason *why)
{
    int directory = blob_directory(store, digest);
    struct placed placed = {};
    enum error error = place_name(store, staging, digest, path, &placed, why);

    if (error == OK && blob_shard_sync(directory, path, why) != OK) {
        place_undo(store, digest, path, &placed);
        return ERROR_IO;
    }
    return error;
}

enum error blob_place(struct blob_store *store, const char *staging, const struct digest *digest,
                      struct reason *why)
{
    char path[BLOB_PATH_MAX];
    enum error error = ERROR_EXISTS;

    blob_path(digest, path);
    for (int tries = 0; error == ERROR_EXISTS && tries < 8; tries++) {
        error = place_once(store, staging, digest, path, why);
        if (error != ERROR_EXISTS) {
            break;
        }
        error = blob_claim(store, digest, why);
        if (error == ERROR_CORRUPT || error == ERROR_NOT_FOUND) {
            error = ERROR_EXISTS; /* The name is free now. */
        }
    }
    staging_remove(store, staging);
    return error == ERROR_EXISTS
               ? fail(why, ERROR_IO,
                      "the file of blob %s keeps changing while it is being committed", path + 3)
               : staging_fault(error);
}

/* After a failed sync the name stays, because the log may already count on this copy. */
enum error blob_exchange(struct blob_store *store, const char *staging, const struct digest *digest,
                         struct reason *why)
{
    int directory = blob_directory(store, digest);
    char path[BLOB_PATH_MAX];
    struct stat old;
    bool is_done;

    blob_path(digest, path);
    uv_mutex_lock(&store->lock);
    is_done = fstatat(directory, path, &old, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(old.st_mode) &&
              renameat2(store->uploads, staging, directory, path, RENAME_EXCHANGE) == 0;
    if (is_done) {
        mark_set(store, digest);
        mark_slot_of(store, digest)->changes++;
    }
    uv_mutex_unlock(&store->lock);
    return is_done ? staging_fault(blob_shard_sync(directory, path, why)) : ERROR_NOT_FOUND;
}

enum error blob_is_other(uint64_t size, const struct digest *actual, const struct digest *expected,
                         struct reason *why)
{
    char actual_text[DIGEST_TEXT_MAX], expected_text[DIGEST_TEXT_MAX];

    digest_format(actual, actual_text);
    digest_format(expected, expected_text);
    return fail(why, ERROR_DIGEST, "the %" PRIu64 " uploaded bytes have digest %s, not %s", size,
                actual_text, expected_text);
}

enum error blob_save(struct blob_store *store, const struct digest *digest, struct bytes content,
                     struct reason *why)
{
    char name[STAGING_NAME_MAX];
    struct digest actual;
    enum error error;
    int fd;

    error = staging_create(store, name, &fd, why);
    if (error != OK) {
        return error;
    }
    error = durable_write_at(fd, content, 0, why);
    if (content.size >= STAGING_EARLY) {
        staging_write_behind(fd, 0, content.size);
    }
    digest_of(digest->algorithm, content, &actual);
    if (!digest_equal(&actual, digest)) {
        error = blob_is_other(content.size, &actual, digest, why);
    }
    if (error != OK) {
        close(fd);
    } else {
        error = staging_sync(fd, why);
    }
    if (error != OK) {
        staging_remove(store, name);
        return error;
    }
    if (content.size > CHUNK_SIZE) {
        struct chunk_sums sums;

        chunk_sums_init(&sums);
        chunk_sums_update(&sums, content);
        blob_sums_save(store, digest, &sums);
        chunk_sums_release(&sums);
    }
    return blob_place(store, name, digest, why);
}

/* --- many small blobs: each step for all of them, and one sync after it ----------------------- */

struct staged {
    char name[STAGING_NAME_MAX];
    bool is_staged, is_named;
    struct placed placed;
};

static enum error stage(struct blob_store *store, struct bytes content, struct staged *staged,
                        struct reason *why)
{
    int fd;
    enum error error = staging_create(store, staged->name, &fd, why);

    if (error != OK) {
        return error;
    }
    staged->is_staged = true;
    error = durable_write_at(fd, content, 0, why);
    if (close(fd) != 0 && error == OK) {
        error = fail_errno(why, errno, "close a small blob's file");
    }
    return error;
}

static enum error place_staged(struct blob_store *store, struct small_blob *blob,
                               struct staged *staged, struct reason *why)
{
    char path[BLOB_PATH_MAX];
    enum error error;

    blob_path(&blob->digest, path);
    error = place_name(store, staged->name, &blob->digest, path, &staged->placed, why);
    staged->is_named = error == OK;
    staged->is_staged = error != OK && error != ERROR_EXISTS;
    if (error == ERROR_EXISTS) {
        error = blob_place(store, staged->name, &blob->digest, why);
        blob->is_saved = error == OK;
    }
    return error;
}

static void staged_end(struct blob_store *store, struct small_blob *blob,
                       const struct staged *staged, bool is_synced)
{
    char path[BLOB_PATH_MAX];

    if (staged->is_staged) {
        staging_remove(store, staged->name);
    } else if (staged->is_named && is_synced) {
        blob->is_saved = true;
    } else if (staged->is_named) {
        blob_path(&blob->digest, path);
        place_undo(store, &blob->digest, path, &staged->placed);
    }
}

static enum error save_at_once(struct blob_store *store, struct small_blob *blobs, size_t n,
                               struct reason *why)
{
    int fd = openat(store->uploads, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* error applies to all blobs. refused is the error of the first blob that got no name. */
    enum error error = OK, refused = OK;
    struct staged *staged;

    if (fd < 0) {
        return fail_errno(why, errno, "open uploads/");
    }
    staged = memory_zero_array(n, sizeof *staged);
    for (size_t i = 0; i < n && error == OK; i++) {
        error = stage(store, blobs[i].content, &staged[i], why);
    }
    error = error != OK ? error : durable_sync_all(fd, why);
    for (size_t i = 0; i < n && error == OK; i++) {
        enum error placed = place_staged(store, &blobs[i], &staged[i], refused == OK ? why : NULL);

        refused = refused != OK ? refused : placed;
    }
    error = error != OK ? error : durable_sync_all(fd, refused == OK ? why : NULL);
    for (size_t i = 0; i < n; i++) {
        staged_end(store, &blobs[i], &staged[i], error == OK);
    }
    free(staged);
    close(fd);
    return refused != OK ? refused : error;
}

/* This writes temporary files and then renames them. For 16 files or more, it syncs the whole
 * file system after each of these steps. That needs Linux 5.17 and ext4, XFS, btrfs or tmpfs.
 * Elsewhere syncfs() can miss writes or errors, so files are synced one by one. */
enum error blob_save_many(struct blob_store *store, struct small_blob *blobs, size_t n,
                          struct reason *why)
{
    enum error error = OK;

    if (n >= BLOBS_SYNCED_AT_ONCE && durable_can_sync_all(store->uploads)) {
        return save_at_once(store, blobs, n, why);
    }
    for (size_t i = 0; i < n; i++) {
        enum error saved =
            blob_save(store, &blobs[i].digest, blobs[i].content, error == OK ? why : NULL);

        blobs[i].is_saved = saved == OK;
        error = error != OK ? error : saved;
    }
    return error;
}
