/* The blob store's directories. All shards (blobs/<algorithm>/00 .. ff) are made and synced when
 * the store is opened, so that a commit needs to sync only its own shard. Names consist of verified
 * hex digits and are opened relative to a directory descriptor, without following links. */

#include "store/blobs/blob_store.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/lost_files.h"
#include "base/memory.h"
#include "store/blobs/left.h"
#include "store/blobs/private.h"
#include "store/blobs/staging.h"
#include "store/blobs/transit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static enum error directory_open(const char *parent, const char *name, int *fd, struct reason *why)
{
    char path[PATH_MAX];
    enum error error;

    if (snprintf(path, sizeof path, "%s/%s", parent, name) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", parent, name);
    }
    error = durable_make_directory(path, why);
    if (error != OK) {
        return error;
    }
    *fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return *fd < 0 ? fail_errno(why, errno, "open directory %s", path) : OK;
}

/* Syncs even if all of them exist: the process that made them may have died before its sync. */
static enum error shards_make(int fd, struct reason *why)
{
    for (unsigned i = 0; i < 256; i++) {
        char name[3];

        snprintf(name, sizeof name, "%02x", i);
        if (mkdirat(fd, name, 0700) != 0 && errno != EEXIST) {
            return fail_errno(why, errno, "create blob directory %s", name);
        }
    }
    FAILPOINT("shards.before_sync");
    return fsync(fd) == 0 ? OK : fail_errno(why, errno, "sync blob directory");
}

static bool lacks_shards(int fd)
{
    for (unsigned i = 0; i < 256; i++) {
        char name[3];

        snprintf(name, sizeof name, "%02x", i);
        if (faccessat(fd, name, F_OK, 0) != 0) {
            return true;
        }
    }
    return false;
}

static bool is_any(const char *name)
{
    (void)name;
    return true;
}

static bool is_not_left(const char *name)
{
    return !left_has_name(name);
}

/* Remove uploads of an earlier run, unless it left a list of them, and the files in trash/, whose
 * removal was interrupted. */
static enum error store_sweep(struct blob_store *store, struct reason *why)
{
    enum error error =
        staging_sweep(store->uploads, "uploads", left_is_there(store) ? is_not_left : is_any, why);

    return error == OK ? staging_sweep(store->trash, "trash", is_any, why) : error;
}

static enum error store_open_all(struct blob_store *store, const char *directory,
                                 struct reason *why)
{
    static const char *const names[] = {[DIGEST_SHA256] = "blobs/sha256",
                                        [DIGEST_SHA512] = "blobs/sha512"};
    enum error error = directory_open(directory, "", &store->root, why);

    for (unsigned i = DIGEST_SHA256; i <= DIGEST_SHA512 && error == OK; i++) {
        error = directory_open(directory, names[i], &store->blobs[i], why);
        if (error == OK) {
            error = shards_make(store->blobs[i], why);
        }
    }
    if (error == OK) {
        error = directory_open(directory, "uploads", &store->uploads, why);
    }
    if (error == OK) {
        error = directory_open(directory, "quarantine", &store->quarantine, why);
    }
    if (error == OK) {
        error = directory_open(directory, "trash", &store->trash, why);
    }
    return error == OK ? store_sweep(store, why) : error;
}

enum error blob_store_open(const char *directory, struct blob_store **out, struct reason *why)
{
    struct blob_store *store = memory_zero(sizeof *store);
    enum error error;

    snprintf(store->directory, sizeof store->directory, "%s", directory);
    store->root = store->uploads = store->quarantine = store->trash = -1;
    store->blobs[0] = store->blobs[DIGEST_SHA256] = store->blobs[DIGEST_SHA512] = -1;
    atomic_init(&store->start_ms, UINT64_MAX - 1); /* Later than every entry of the log. */
    CHECK(uv_mutex_init(&store->lock) == 0);
    CHECK(uv_mutex_init(&store->findings_lock) == 0);
    error = store_open_all(store, directory, why);
    if (error != OK) {
        blob_store_close(store);
        return error;
    }
    *out = store;
    return OK;
}

/* The descriptor keeps its number, because other threads are using it. */
static enum error directory_restore(struct blob_store *store, const char *name, int fd,
                                    struct reason *why)
{
    char path[PATH_MAX + 16];
    struct stat info;
    enum error error = OK;
    int fresh;

    if (fstat(fd, &info) != 0 || info.st_nlink > 0) {
        return OK;
    }
    snprintf(path, sizeof path, "%s/%s", store->directory, name);
    if (strncmp(name, "blobs/", 6) == 0) {
        char parent[sizeof path];

        snprintf(parent, sizeof parent, "%s/blobs", store->directory);
        error = lost_directory_restore(parent, info.st_dev, why);
    }
    error = error != OK ? error : lost_directory_restore(path, info.st_dev, why);
    if (error != OK) {
        return error;
    }
    fresh = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fresh < 0) {
        return fail_errno(why, errno, "open the directory %s", name);
    }
    if (dup3(fresh, fd, O_CLOEXEC) < 0) {
        error = fail_errno(why, errno, "restore the directory %s", name);
    }
    close(fresh);
    return error;
}

enum error blob_store_restore(struct blob_store *store, struct reason *why)
{
    const struct {
        const char *name;
        int fd;
    } directories[] = {{"blobs/sha256", store->blobs[DIGEST_SHA256]},
                       {"blobs/sha512", store->blobs[DIGEST_SHA512]},
                       {"uploads", store->uploads},
                       {"quarantine", store->quarantine},
                       {"trash", store->trash}};
    enum error error = OK;

    for (size_t i = 0; i < sizeof directories / sizeof directories[0] && error == OK; i++) {
        error = directory_restore(store, directories[i].name, directories[i].fd, why);
    }
    for (unsigned i = DIGEST_SHA256; i <= DIGEST_SHA512 && error == OK; i++) {
        if (lacks_shards(store->blobs[i])) {
            error = shards_make(store->blobs[i], why);
        }
    }
    return error;
}

void blob_store_close(struct blob_store *store)
{
    const int fds[] = {store->root,
                       store->uploads,
                       store->quarantine,
                       store->trash,
                       store->blobs[DIGEST_SHA256],
                       store->blobs[DIGEST_SHA512]};

    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
        if (fds[i] >= 0) {
            close(fds[i]);
        }
    }
    uv_mutex_destroy(&store->lock);
    uv_mutex_destroy(&store->findings_lock);
    free(store);
}

void blob_store_space(struct blob_store *store, struct blob_store_space *out)
{
    struct statvfs info;

    *out = (struct blob_store_space){0, 0, 0};
    if (fstatvfs(store->root, &info) == 0) {
        out->free_bytes = (uint64_t)info.f_bavail * info.f_frsize + transit_borrowed(store);
        out->total_bytes = (uint64_t)info.f_blocks * info.f_frsize;
        out->free_files = info.f_files > 0 ? info.f_favail : UINT64_MAX;
    }
}

enum error blob_store_has_room(struct blob_store *store, uint64_t kept, uint64_t more,
                               struct reason *why)
{
    struct blob_store_space space;

    blob_store_space(store, &space);
    if (space.free_files < DURABLE_FILES_KEPT) {
        return fail(why, ERROR_FULL,
                    "only %" PRIu64 " inodes are free on its disk, and %d must remain free",
                    space.free_files, DURABLE_FILES_KEPT);
    }
    if (space.free_bytes < kept || space.free_bytes - kept < more) {
        return fail(why, ERROR_FULL,
                    "only %" PRIu64 " bytes are free on its disk, and %" PRIu64
                    " must remain free (free_space_mark)",
                    space.free_bytes, kept);
    }
    return OK;
}

uint64_t blob_store_quarantined(struct blob_store *store)
{
    return atomic_load(&store->quarantined);
}
