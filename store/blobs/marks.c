/* Marks of blobs, and removal by mark. The mark is the file's modification time: the log's time
 * when its content was written, or when a later push found it again. A new file is marked before it
 * has a name, so the directory's sync, later in the same journal, makes both durable. If a power
 * cut still loses the mark, the file seems too old (it is removed, and fetched again from another
 * node) or too young (it stays, until the walk over the disk finds it). */

#include "store/blobs/marks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/random.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/path.h"
#include "store/blobs/private.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/blobs/sums.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

void blob_store_set_log_time(struct blob_store *store, uint64_t log_time_ms)
{
    uint_fast64_t known = atomic_load(&store->heard_ms);

    while (known < log_time_ms &&
           !atomic_compare_exchange_weak(&store->heard_ms, &known, log_time_ms)) {
    }
}

static uint64_t mark_of(const struct stat *info)
{
    return (uint64_t)info->st_mtim.tv_sec * 1000 + (uint64_t)info->st_mtim.tv_nsec / 1000000;
}

/* A copy of the data directory, for example by tar, may have cut off the fraction of the second. */
static uint64_t latest_mark_of(const struct stat *info)
{
    return mark_of(info) + (info->st_mtim.tv_nsec == 0 ? 999 : 0);
}

/* The coarsest unit of all common file systems (FAT's), and a multiple of the others. */
#define COARSE_UNIT_MS 2000u

/* Tests with a directory's times, which works on a full disk too. If the probe fails, the coarse
 * unit is safe. */
enum error marks_probe(struct blob_store *store, struct reason *why)
{
    const uint64_t probe_ms = 1600000001999;
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {.tv_sec = (time_t)(probe_ms / 1000), .tv_nsec = 999000000}};
    struct stat info;
    uint64_t kept_ms;

    store->mark_unit_ms = COARSE_UNIT_MS;
    if (futimens(store->uploads, times) != 0 || fstat(store->uploads, &info) != 0) {
        return OK;
    }
    kept_ms = mark_of(&info);
    if (kept_ms > probe_ms || probe_ms - kept_ms >= COARSE_UNIT_MS) {
        return fail(why, ERROR_UNSUPPORTED,
                    "the file system of the data directory does not store the modification times "
                    "that programs set: use another one (ext4, XFS)");
    }
    store->mark_unit_ms = kept_ms == probe_ms ? 1 : COARSE_UNIT_MS;
    return OK;
}

/* The mark, rounded up to a time that the file system can store: rounded down, it could precede an
 * earlier drop. Because of that, a drop right after the push may leave the file for the walk over
 * the disk. The half millisecond tells latest_mark_of() that the mark is exact. */
static void mark_times(const struct blob_store *store, struct timespec times[2])
{
    uint64_t unit_ms = store->mark_unit_ms;
    uint64_t mark_ms = (atomic_load(&store->heard_ms) + unit_ms - 1) / unit_ms * unit_ms;

    times[0] = (struct timespec){.tv_nsec = UTIME_OMIT};
    times[1] = (struct timespec){.tv_sec = (time_t)(mark_ms / 1000),
                                 .tv_nsec = (long)(mark_ms % 1000) * 1000000 + 500000};
}

enum error staging_mark(const struct blob_store *store, int fd, struct reason *why)
{
    struct timespec times[2];

    mark_times(store, times);
    return futimens(fd, times) == 0 ? OK : fail_errno(why, errno, "mark the upload's file");
}

bool staging_inherit_mark(const struct blob_store *store, const char *name, const struct stat *old)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, old->st_mtim};
    struct stat own;

    return fstatat(store->uploads, name, &own, 0) == 0 &&
           (mark_of(&own) >= mark_of(old) || utimensat(store->uploads, name, times, 0) == 0);
}

/* Only a file's owner may choose its time. Where the node's user has changed, as on OpenShift, its
 * group may still set the present time, which does as well unless the clock is behind the log's. */
static bool mark_as_other_user(const struct blob_store *store, int directory, const char *path)
{
    struct stat info;

    return utimensat(directory, path, NULL, AT_SYMLINK_NOFOLLOW) == 0 &&
           fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
           mark_of(&info) >= atomic_load(&store->heard_ms);
}

/* Takes the lock, so that a removal either comes first (the blob is then not found here) or sees
 * the new mark. */
static enum error mark_raise(struct blob_store *store, const struct digest *digest, bool *is_raised,
                             struct reason *why)
{
    int directory = blob_directory(store, digest);
    char path[BLOB_PATH_MAX];
    struct timespec times[2];
    enum error error = OK;
    struct stat info;

    blob_path(digest, path);
    uv_mutex_lock(&store->lock);
    mark_times(store, times);
    if (fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW) != 0) {
        error = errno == ENOENT
                    ? fail(why, ERROR_NOT_FOUND, "blob %s is not on this node", path + 3)
                    : fail_errno(why, errno, "stat blob %s", path + 3);
    } else {
        *is_raised = mark_of(&info) < atomic_load(&store->heard_ms);
        if (*is_raised && utimensat(directory, path, times, AT_SYMLINK_NOFOLLOW) != 0) {
            int cause = errno;

            if (cause != EPERM || !mark_as_other_user(store, directory, path)) {
                error = fail_errno(why, cause, "mark blob %s", path + 3);
            }
        }
    }
    uv_mutex_unlock(&store->lock);
    return error;
}

/* Always syncs the directory: the upload that placed the file may not have done so yet. */
enum error blob_claim(struct blob_store *store, const struct digest *digest, struct reason *why)
{
    enum error error = blob_verify(store, digest, why);
    char path[BLOB_PATH_MAX];
    bool is_raised = false;
    uint64_t size;
    int fd;

    blob_path(digest, path);
    error = error != OK ? error : mark_raise(store, digest, &is_raised, why);
    if (error == OK && is_raised) {
        error = blob_open(store, digest, &fd, &size, why);
        if (error != OK) {
            return error;
        }
        if (fsync(fd) != 0) {
            error = fail_errno(why, errno, "sync the mark of a blob");
        }
        close(fd);
    }
    return error != OK ? error : blob_shard_sync(blob_directory(store, digest), path, why);
}

/* One rename removes the blob; its blocks are freed after the lock. Neither needs a sync: if a
 * power cut restores the file, it is complete, and the next start, which repeats all drops, or the
 * walk over the disk removes it again. */
enum error blob_collect(struct blob_store *store, const struct digest *digest, uint64_t before_ms,
                        uint64_t *size, struct reason *why)
{
    char path[BLOB_PATH_MAX], sums[BLOB_SUMS_PATH_MAX], name[DIGEST_HEX_MAX + 20];
    int directory = blob_directory(store, digest);
    enum error error = OK;
    struct stat info;

    blob_path(digest, path);
    blob_sums_path(digest, sums);
    snprintf(name, sizeof name, "%s.%016llx", path + 3, (unsigned long long)random_u64());
    uv_mutex_lock(&store->lock);
    FAILPOINT("collect.before_rename");
    if (fstatat(directory, path, &info, AT_SYMLINK_NOFOLLOW) != 0) {
        error = errno == ENOENT
                    ? fail(why, ERROR_NOT_FOUND, "blob %s is not on this node", path + 3)
                    : fail_errno(why, errno, "stat blob %s", path + 3);
    } else if (latest_mark_of(&info) >= before_ms) {
        error = fail(why, ERROR_EXISTS, "blob %s was pushed again", path + 3);
    } else if (renameat(directory, path, store->trash, name) != 0) {
        error = fail_errno(why, errno, "move blob %s to trash/", path + 3);
    } else {
        unlinkat(directory, sums, 0);
    }
    uv_mutex_unlock(&store->lock);
    FAILPOINT("collect.after_rename");
    if (error == OK) {
        unlinkat(store->trash, name, 0);
        *size = (uint64_t)info.st_size;
    }
    return error;
}

bool blob_mark(struct blob_store *store, const struct digest *digest, uint64_t *time_ms,
               uint64_t *touched_ms)
{
    char path[BLOB_PATH_MAX];
    struct stat info;

    blob_path(digest, path);
    if (fstatat(blob_directory(store, digest), path, &info, AT_SYMLINK_NOFOLLOW) != 0) {
        return false;
    }
    *time_ms = mark_of(&info);
    *touched_ms = (uint64_t)info.st_ctim.tv_sec * 1000 + (uint64_t)info.st_ctim.tv_nsec / 1000000;
    return true;
}

/* --- walks ------------------------------------------------------------------------------------ */

/* A directory below fd; NULL if it cannot be read. */
static DIR *directory_read(int fd, const char *name)
{
    int inner = openat(fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *directory = inner < 0 ? NULL : fdopendir(inner);

    if (directory == NULL && inner >= 0) {
        close(inner);
    }
    return directory;
}

enum error blob_shard_visit(struct blob_store *store, unsigned shard, blob_visit visit, void *data,
                            struct reason *why)
{
    static const char *const prefixes[] = {
        [DIGEST_SHA256] = "sha256:", [DIGEST_SHA512] = "sha512:"};
    unsigned algorithm = shard < 256 ? DIGEST_SHA256 : DIGEST_SHA512;
    const struct dirent *entry;
    char name[3];
    DIR *directory;

    PRE(shard < BLOB_SHARDS);
    snprintf(name, sizeof name, "%02x", shard % 256);
    directory = directory_read(store->blobs[algorithm], name);
    if (directory == NULL) {
        return fail_errno(why, errno, "read blob directory %s", name);
    }
    while ((entry = readdir(directory)) != NULL) {
        char text[DIGEST_TEXT_MAX];
        struct digest digest;

        /* Skip files of sums, and all others whose name is not a digest. */
        if (snprintf(text, sizeof text, "%s%s", prefixes[algorithm], entry->d_name) <
                (int)sizeof text &&
            digest_parse(bytes_of_string(text), &digest) == OK) {
            visit(data, &digest);
        }
    }
    closedir(directory);
    return OK;
}

/* Parse a name given by blob_damaged(); quarantine/ also has other damaged files. */
static bool quarantined_digest(const char *name, struct digest *out)
{
    size_t digits = strspn(name, "0123456789abcdef");
    char text[DIGEST_TEXT_MAX];

    return name[digits] == '.' &&
           snprintf(text, sizeof text, "%s:%.*s", digits == 64 ? "sha256" : "sha512", (int)digits,
                    name) < (int)sizeof text &&
           digest_parse(bytes_of_string(text), out) == OK;
}

unsigned blob_store_forget_quarantined(struct blob_store *store, uint64_t before_ms,
                                       blob_is_spare is_spare, void *data)
{
    DIR *directory = directory_read(store->quarantine, ".");
    const struct dirent *entry;
    unsigned n = 0;

    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        struct digest digest;
        struct stat info;

        /* The move to quarantine/ set the change time. */
        if (quarantined_digest(entry->d_name, &digest) &&
            fstatat(store->quarantine, entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
            ((uint64_t)info.st_ctim.tv_sec * 1000 < before_ms ||
             (is_spare != NULL && is_spare(data, &digest))) &&
            unlinkat(store->quarantine, entry->d_name, 0) == 0) {
            n++;
        }
    }
    if (directory != NULL) {
        closedir(directory);
    }
    return n;
}
