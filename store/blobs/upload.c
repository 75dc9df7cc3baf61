/* An upload: a staging file that grows, is hashed on the way, and ends as a blob or is dropped.
 *
 *   create -> (append | rewind)* -> commit -> discard
 *                any error ---------------------^
 *
 * Commit compares the digest, syncs the file, and moves it to the blob's name. After an
 * error of any operation (disk full, failed sync, wrong digest) the upload can only be discarded,
 * which removes the staging file if it still exists.
 *
 * One operation at a time runs in libuv's pool. Until its callback the pool thread owns the state
 * below and borrows the appended bytes; otherwise all of it belongs to the caller. */

#include "store/blobs/upload.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/left.h"
#include "store/blobs/place.h"
#include "store/blobs/private.h"
#include "store/blobs/read.h"
#include "store/blobs/staging.h"
#include "store/blobs/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned WRITE_BEHIND = 1024 * 1024; /* Bytes that the disk is given at a time. */
/* A client would wait too long while a larger file is read again. */
constexpr uint64_t REREAD_MAX = 16 * 1024 * 1024;
constexpr unsigned CHECKS_PER_APPEND = 4; /* Chunks; see check_returned(). */

enum upload_operation { UPLOAD_APPEND, UPLOAD_REWIND, UPLOAD_COMMIT, UPLOAD_DISCARD };

struct upload {
    struct blob_store *store; /* NULL: the file is in memory. */
    char name[STAGING_NAME_MAX];
    int fd; /* -1: none yet, or closed. */
    bool is_spent, expects_discard;
    bool has_replaced; /* The staging name now has the blob's earlier file. */
    uint64_t size, written_behind;
    struct hasher hash;
    struct chunk_sums sums;
    bool hash_is_stale; /* The commit hashes the file again. */
    size_t n_unchecked; /* Chunks from the last run that were not yet compared with their sums. */
    struct {
        uint64_t size;
        struct hasher hash;
        uint32_t sum;
    } checkpoint;
    /* The operation under way. */
    struct pool_work work;
    bool is_busy;
    enum upload_operation operation;
    struct bytes piece; /* Borrowed. */
    struct digest expected;
    enum error status;
    struct reason why;
    upload_cb cb;
    void *data;
};

struct upload *upload_create(struct blob_store *store)
{
    struct upload *upload = memory_zero(sizeof *upload);

    upload->store = store;
    upload->fd = -1;
    hasher_init(&upload->hash, DIGEST_SHA256);
    chunk_sums_init(&upload->sums);
    upload_checkpoint(upload);
    return upload;
}

struct upload *upload_create_in_memory(uint64_t offset)
{
    struct upload *upload = upload_create(NULL);

    upload->size = offset;
    upload->hash_is_stale = offset > 0;
    return upload;
}

void upload_expect_discard(struct upload *upload)
{
    upload->expects_discard = true;
}

void upload_expect(struct upload *upload, enum digest_algorithm algorithm)
{
    PRE(!upload->is_busy);
    if (upload->size == 0) {
        hasher_init(&upload->hash, algorithm);
        upload_checkpoint(upload);
    }
}

enum digest_algorithm upload_algorithm(const struct upload *upload)
{
    return (enum digest_algorithm)upload->hash.algorithm;
}

uint64_t upload_size(const struct upload *upload)
{
    return upload->size;
}

int upload_share(const struct upload *upload)
{
    PRE(!upload->is_busy || upload->operation == UPLOAD_APPEND);
    return upload->fd < 0 ? -1 : fcntl(upload->fd, F_DUPFD_CLOEXEC, 0);
}

bool upload_is(const struct upload *upload, const struct digest *digest)
{
    struct digest actual;

    PRE(!upload->is_busy);
    if (digest->algorithm != upload->hash.algorithm || upload->hash_is_stale) {
        return false;
    }
    hasher_peek(&upload->hash, &actual);
    return digest_equal(&actual, digest);
}

void upload_forget_before(struct upload *upload, uint64_t offset)
{
    PRE(!upload->is_busy && upload->store == NULL && offset <= upload->size);
    if (offset > 0) {
        (void)fallocate(upload->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, (off_t)offset);
    }
}

static enum error upload_file(struct upload *upload, struct reason *why)
{
    if (upload->fd >= 0) {
        return OK;
    }
    if (upload->store != NULL) {
        return staging_create(upload->store, upload->name, &upload->fd, why);
    }
    upload->fd = memfd_create("upload", MFD_CLOEXEC);
    return upload->fd >= 0 ? OK : fail_errno(why, errno, "create a file in memory");
}

static void write_behind(struct upload *upload, uint64_t size)
{
    uint64_t least = upload->operation == UPLOAD_COMMIT ? STAGING_EARLY : WRITE_BEHIND;

    if (!upload->expects_discard && size - upload->written_behind >= least) {
        staging_write_behind(upload->fd, upload->written_behind, size - upload->written_behind);
        upload->written_behind = size;
    }
}

static bool chunk_is_intact(const struct upload *upload, size_t number, uint8_t *chunk)
{
    uint64_t offset = (uint64_t)number * CHUNK_SIZE;
    size_t size = upload->size - offset < CHUNK_SIZE ? (size_t)(upload->size - offset) : CHUNK_SIZE;
    size_t n = 0;

    return durable_read_at(upload->fd, chunk, size, offset, &n, NULL) == OK && n == size &&
           chunk_sums_has(&upload->sums, number, crc32c_extend(0, bytes_of(chunk, n)));
}

/* A hash from the last run does not show what happened to the file since. Compare up to `most`
 * chunks with their sums: some with each append, so that little is left for the commit. */
static void check_returned(struct upload *upload, size_t most)
{
    uint8_t *chunk;

    if (upload->n_unchecked == 0) {
        return;
    }
    chunk = memory_alloc(CHUNK_SIZE);
    for (; most > 0 && upload->n_unchecked > 0 && !upload->hash_is_stale; most--) {
        if (!chunk_is_intact(upload, --upload->n_unchecked, chunk)) {
            LOG_WARN("uploads/%s was damaged during the restart: its client must send it again",
                     upload->name);
            upload->hash_is_stale = true;
        }
    }
    free(chunk);
}

static enum error append_work(struct upload *upload, struct reason *why)
{
    struct bytes piece = upload->piece;
    enum error error = upload_file(upload, why);

    if (error == OK) {
        FAILPOINT("upload.before_write");
        error = durable_write_at(upload->fd, piece, upload->size, why);
        FAILPOINT("upload.after_write");
    }
    if (error != OK) {
        return error;
    }
    write_behind(upload, upload->size + piece.size);
    if (!upload->hash_is_stale) {
        hasher_update(&upload->hash, piece);
        chunk_sums_update(&upload->sums, piece);
    }
    upload->size += piece.size;
    check_returned(upload, CHECKS_PER_APPEND);
    return OK;
}

/* Truncating is safe here: no blob uses a staging file yet. */
static enum error rewind_work(struct upload *upload, struct reason *why)
{
    uint64_t size = upload->checkpoint.size;

    if (size < upload->size && ftruncate(upload->fd, (off_t)size) != 0) {
        return fail_errno(why, errno, "truncate the upload");
    }
    upload->size = size;
    upload->written_behind = upload->written_behind < size ? upload->written_behind : size;
    if (!upload->hash_is_stale) {
        upload->hash = upload->checkpoint.hash;
        chunk_sums_rewind(&upload->sums, size, upload->checkpoint.sum);
    }
    return OK;
}

static enum error upload_digest(struct upload *upload, struct digest *out, struct reason *why)
{
    check_returned(upload, SIZE_MAX);
    if (upload->expected.algorithm == upload->hash.algorithm && !upload->hash_is_stale) {
        hasher_peek(&upload->hash, out);
        return OK;
    }
    return blob_hash_file(upload->fd, upload->expected.algorithm, out, &upload->sums, why);
}

static enum error commit_work(struct upload *upload, struct reason *why)
{
    enum error error = upload->piece.size > 0 ? append_work(upload, why) : upload_file(upload, why);
    struct digest actual;
    int fd;

    if (error == OK) {
        error = upload_digest(upload, &actual, why);
    }
    if (error != OK) {
        return error;
    }
    if (!digest_equal(&actual, &upload->expected)) {
        return blob_is_other(upload->size, &actual, &upload->expected, why);
    }
    fd = upload->fd;
    upload->fd = -1;
    error = staging_sync(fd, why);
    if (error != OK) {
        staging_remove(upload->store, upload->name);
        return error;
    }
    blob_sums_save(upload->store, &upload->expected, &upload->sums);
    if (upload->size > REREAD_MAX) {
        /* Freeing the earlier file takes time too, so that is left to the discard. */
        error = blob_exchange(upload->store, upload->name, &upload->expected, why);
        upload->has_replaced = error != ERROR_NOT_FOUND;
    }
    return upload->has_replaced ? error
                                : blob_place(upload->store, upload->name, &upload->expected, why);
}

static void upload_work(struct pool_work *work)
{
    struct upload *upload = container_of(work, struct upload, work);

    upload->why.text[0] = '\0';
    switch (upload->operation) {
    case UPLOAD_APPEND:
        upload->status = append_work(upload, &upload->why);
        return;
    case UPLOAD_REWIND:
        upload->status = rewind_work(upload, &upload->why);
        return;
    case UPLOAD_COMMIT:
        upload->status = commit_work(upload, &upload->why);
        return;
    case UPLOAD_DISCARD:
        break;
    }
    IMPOSSIBLE("discard has work of its own");
}

static void upload_work_cb(struct pool_work *work)
{
    struct upload *upload = container_of(work, struct upload, work);
    upload_cb cb = upload->cb;

    upload->is_busy = false;
    upload->is_spent = upload->status != OK || upload->operation == UPLOAD_COMMIT;
    cb(upload, upload->data, upload->status, &upload->why);
}

static void upload_start(struct upload *upload, uv_loop_t *loop, enum upload_operation operation,
                         upload_cb cb, void *data)
{
    PRE(!upload->is_busy);
    PRE(!upload->is_spent);
    upload->is_busy = true;
    upload->operation = operation;
    upload->cb = cb;
    upload->data = data;
    pool_start(loop, &upload->work, upload_work, upload_work_cb);
}

void upload_append(struct upload *upload, uv_loop_t *loop, struct bytes bytes, upload_cb cb,
                   void *data)
{
    PRE(bytes.size > 0);
    upload->piece = bytes;
    upload_start(upload, loop, UPLOAD_APPEND, cb, data);
}

void upload_checkpoint(struct upload *upload)
{
    PRE(!upload->is_busy);
    upload->checkpoint.size = upload->size;
    upload->checkpoint.hash = upload->hash;
    upload->checkpoint.sum = chunk_sums_last(&upload->sums);
}

void upload_rewind(struct upload *upload, uv_loop_t *loop, upload_cb cb, void *data)
{
    upload_start(upload, loop, UPLOAD_REWIND, cb, data);
}

void upload_distrust(struct upload *upload)
{
    PRE(!upload->is_busy);
    upload->hash_is_stale = true;
}

void upload_finish(struct upload *upload, uv_loop_t *loop, struct bytes last,
                   const struct digest *expected, upload_cb cb, void *data)
{
    PRE(upload->store != NULL);
    PRE(expected->algorithm == DIGEST_SHA256 || expected->algorithm == DIGEST_SHA512);
    upload->piece = last;
    upload->expected = *expected;
    upload_start(upload, loop, UPLOAD_COMMIT, cb, data);
}

void upload_commit(struct upload *upload, uv_loop_t *loop, const struct digest *expected,
                   upload_cb cb, void *data)
{
    upload_finish(upload, loop, BYTES_NONE, expected, cb, data);
}

static void discard_work(struct pool_work *work)
{
    struct upload *upload = container_of(work, struct upload, work);

    if (upload->fd >= 0) {
        FAILPOINT("upload.before_remove");
        close(upload->fd);
    }
    if (upload->store != NULL && (upload->fd >= 0 || upload->has_replaced)) {
        staging_remove(upload->store, upload->name);
    }
}

static void discard_work_cb(struct pool_work *work)
{
    struct upload *upload = container_of(work, struct upload, work);

    chunk_sums_release(&upload->sums);
    free(upload);
}

void upload_discard(struct upload *upload, uv_loop_t *loop)
{
    PRE(!upload->is_busy);
    upload->is_busy = true;
    upload->operation = UPLOAD_DISCARD;
    if (loop != NULL) {
        pool_start(loop, &upload->work, discard_work, discard_work_cb);
        return;
    }
    discard_work(&upload->work);
    discard_work_cb(&upload->work);
}

/* --- between two runs of the node ------------------------------------------------------------- */

static_assert(UPLOAD_LEFT_MAX == sizeof LEFT_PREFIX + STAGING_NAME_MAX - 1, "room for the name");

enum error upload_append_now(struct upload *upload, struct bytes bytes, struct reason *why)
{
    enum error error;

    PRE(!upload->is_busy && !upload->is_spent && bytes.size > 0);
    upload->piece = bytes;
    error = append_work(upload, why);
    upload->is_spent = error != OK;
    return error;
}

/* The hash follows the content in the file, and then the sums. Those name the digest so far, and so
 * prove that the hash was read correctly. Without them, the commit only takes longer. */
static void leave_hash(const struct upload *upload)
{
    struct digest so_far;
    struct buffer sums;

    hasher_peek(&upload->hash, &so_far);
    chunk_sums_pack(&upload->sums, &so_far, &sums);
    (void)!durable_write_at(upload->fd, bytes_of(&upload->hash, sizeof upload->hash), upload->size,
                            NULL);
    (void)!durable_write_at(upload->fd, buffer_view(&sums), upload->size + sizeof upload->hash,
                            NULL);
    buffer_release(&sums);
}

static bool return_hash(struct upload *upload)
{
    struct digest so_far;
    size_t n;

    if (durable_read_at(upload->fd, &upload->hash, sizeof upload->hash, upload->size, &n, NULL) !=
            OK ||
        n < sizeof upload->hash || !hasher_is_usable(&upload->hash, upload->size)) {
        return false;
    }
    hasher_peek(&upload->hash, &so_far);
    return blob_sums_read(upload->fd, upload->size + n, &so_far, upload->size, &upload->sums) == OK;
}

enum error upload_leave(struct upload *upload, char name[UPLOAD_LEFT_MAX], struct reason *why)
{
    struct blob_store *store = upload->store;
    enum error error = OK;

    PRE(!upload->is_busy && !upload->is_spent && upload->fd >= 0 && store != NULL);
    snprintf(name, UPLOAD_LEFT_MAX, LEFT_PREFIX "%s", upload->name);
    if (upload->size > REREAD_MAX && !upload->hash_is_stale) {
        leave_hash(upload);
    }
    /* This is quick, because every megabyte was written early. */
    if (fdatasync(upload->fd) != 0) {
        error = fail_errno(why, errno, "sync uploads/%s", upload->name);
    } else if (renameat(store->uploads, upload->name, store->uploads, name) != 0) {
        error = fail_errno(why, errno, "rename uploads/%s", upload->name);
    } else {
        close(upload->fd);
        upload->fd = -1;
    }
    upload_discard(upload, NULL);
    return error;
}

/* Open the file with that name, and make it the upload's staging file. */
static enum error return_file(struct upload *upload, const char *name, struct reason *why)
{
    int uploads = upload->store->uploads;
    struct stat status;

    upload->fd = openat(uploads, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (upload->fd < 0 || fstat(upload->fd, &status) != 0) {
        return fail_errno(why, errno, "open uploads/%s", name);
    }
    if (!S_ISREG(status.st_mode) || (uint64_t)status.st_size < upload->size) {
        return fail(why, ERROR_CORRUPT, "uploads/%s is truncated", name);
    }
    if (return_hash(upload)) {
        upload->n_unchecked = (size_t)((upload->size + CHUNK_SIZE - 1) / CHUNK_SIZE);
    } else {
        upload->hash_is_stale = true;
        hasher_init(&upload->hash, DIGEST_SHA256);
    }
    if (ftruncate(upload->fd, (off_t)upload->size) != 0 ||
        renameat(uploads, name, uploads, upload->name) != 0) {
        return fail_errno(why, errno, "cut and rename uploads/%s", name);
    }
    return OK;
}

/* "left-" and 32 hex digits. */
static bool is_left_file(const char *name)
{
    size_t prefix = strlen(LEFT_PREFIX);

    return strlen(name) == UPLOAD_LEFT_MAX - 1 && strncmp(name, LEFT_PREFIX, prefix) == 0 &&
           strspn(name + prefix, "0123456789abcdef") == STAGING_NAME_MAX - 1;
}

enum error upload_return(struct blob_store *store, const char *name, uint64_t size,
                         struct upload **out, struct reason *why)
{
    struct upload *upload;
    enum error error;

    *out = NULL;
    if (!is_left_file(name)) {
        return fail(why, ERROR_CORRUPT, "this is not an unfinished upload of the last run");
    }
    upload = upload_create(store);
    snprintf(upload->name, sizeof upload->name, "%s", name + strlen(LEFT_PREFIX));
    upload->size = upload->written_behind = size;
    error = return_file(upload, name, why);
    if (error != OK) {
        upload_discard(upload, NULL);
        staging_remove(store, name);
        return error;
    }
    upload_checkpoint(upload);
    *out = upload;
    return OK;
}
