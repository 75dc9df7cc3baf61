/* Marks of blobs, and removal by mark. A table of fixed size has the marks, with one slot for many
 * digests. A slot knows the mark of the digest that used it last, and the latest of the marks that
 * it had to forget. The store's lock guards the table, so a removal either comes before a claim,
 * which then finds no file, or sees its mark. */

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
#include "store/blobs/scan.h"
#include "store/blobs/staging.h"
#include "store/blobs/sums.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void blob_store_set_log_time(struct blob_store *store, uint64_t log_time_ms)
{
    uint_fast64_t known = atomic_load(&store->heard_ms);

    while (known < log_time_ms &&
           !atomic_compare_exchange_weak(&store->heard_ms, &known, log_time_ms)) {
    }
}

void blob_store_set_start_time(struct blob_store *store, uint64_t log_time_ms)
{
    uint_fast64_t known = atomic_load(&store->start_ms);

    while (known > log_time_ms &&
           !atomic_compare_exchange_weak(&store->start_ms, &known, log_time_ms)) {
    }
}

/* Digests with the same key share their mark, which can only keep a file. */
static uint64_t key_of(const struct digest *digest)
{
    uint64_t key;

    memcpy(&key, digest->raw, sizeof key);
    return key;
}

struct mark_slot *mark_slot_of(struct blob_store *store, const struct digest *digest)
{
    return &store->marks[key_of(digest) % MARK_SLOTS];
}

void mark_set(struct blob_store *store, const struct digest *digest)
{
    struct mark_slot *slot = mark_slot_of(store, digest);

    if (slot->key != key_of(digest)) {
        slot->forgotten_ms = slot->mark_ms;
        slot->key = key_of(digest);
    }
    slot->mark_ms = atomic_load(&store->heard_ms);
}

/* Call with the lock held. 0: the blob has no mark, or it was forgotten. */
static uint64_t mark_of(struct blob_store *store, const struct digest *digest)
{
    const struct mark_slot *slot = mark_slot_of(store, digest);

    return slot->key == key_of(digest) ? slot->mark_ms : 0;
}

static enum error file_find(int directory, const char *path, struct stat *out, struct reason *why)
{
    if (fstatat(directory, path, out, AT_SYMLINK_NOFOLLOW) == 0) {
        return OK;
    }
    return errno == ENOENT ? fail(why, ERROR_NOT_FOUND, "blob %s is not on this node", path + 3)
                           : staging_fault(fail_errno(why, errno, "stat blob %s", path + 3));
}

/* Always syncs the directory: the upload that placed the file may not have done so yet. */
enum error blob_claim(struct blob_store *store, const struct digest *digest, struct reason *why)
{
    int directory = blob_directory(store, digest);
    enum error error = blob_verify(store, digest, why);
    char path[BLOB_PATH_MAX];
    struct stat info;

    if (error != OK) {
        return error;
    }
    blob_path(digest, path);
    uv_mutex_lock(&store->lock);
    error = file_find(directory, path, &info, why);
    if (error == OK) {
        mark_set(store, digest);
        mark_slot_of(store, digest)->changes++;
    }
    uv_mutex_unlock(&store->lock);
    if (error != OK) {
        return error;
    }
    (void)utimensat(directory, path, NULL, AT_SYMLINK_NOFOLLOW); /* Only for blob_mark(). */
    return blob_shard_sync(directory, path, why);
}

/* Call with the lock held. The errors are those of blob_collect(). */
static enum error mark_check(struct blob_store *store, const struct digest *digest,
                             uint64_t before_ms, const char *path, struct reason *why)
{
    if (mark_of(store, digest) >= before_ms) {
        return fail(why, ERROR_EXISTS, "blob %s was pushed again", path + 3);
    }
    if (mark_slot_of(store, digest)->forgotten_ms >= before_ms ||
        atomic_load(&store->start_ms) >= before_ms) {
        return fail(why, ERROR_UNAVAILABLE, "blob %s may have been pushed again", path + 3);
    }
    return OK;
}

/* One rename removes the blob; its blocks are freed after the lock. If trash/ is missing or has no
 * room for the name, they are freed at once. Nothing needs a sync: if a power cut restores the
 * file, it is complete, and the next start or the walk over the disk finds it again. */
enum error blob_collect(struct blob_store *store, const struct digest *digest, uint64_t before_ms,
                        uint64_t *size, struct reason *why)
{
    char path[BLOB_PATH_MAX], sums[BLOB_SUMS_PATH_MAX], name[DIGEST_HEX_MAX + 20];
    int directory = blob_directory(store, digest);
    enum error error;
    struct stat info;

    blob_path(digest, path);
    blob_sums_path(digest, sums);
    snprintf(name, sizeof name, "%s.%016llx", path + 3, (unsigned long long)random_u64());
    uv_mutex_lock(&store->lock);
    FAILPOINT("collect.before_rename");
    error = file_find(directory, path, &info, why);
    if (error == OK) {
        error = mark_check(store, digest, before_ms, path, why);
    }
    if (error == OK && renameat(directory, path, store->trash, name) != 0 &&
        unlinkat(directory, path, 0) != 0) {
        error = staging_fault(fail_errno(why, errno, "delete blob %s", path + 3));
    }
    if (error == OK) {
        mark_slot_of(store, digest)->changes++;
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
    if (file_find(blob_directory(store, digest), path, &info, NULL) != OK) {
        return false;
    }
    uv_mutex_lock(&store->lock);
    *time_ms = mark_of(store, digest);
    uv_mutex_unlock(&store->lock);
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
    static const char *const prefixes[] = {[DIGEST_SHA256] = "sha256:",
                                           [DIGEST_SHA512] = "sha512:"};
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
            (uint64_t)info.st_ctim.tv_sec * 1000 < before_ms && is_spare(data, &digest) &&
            unlinkat(store->quarantine, entry->d_name, 0) == 0) {
            n++;
        }
    }
    if (directory != NULL) {
        closedir(directory);
    }
    return n;
}
