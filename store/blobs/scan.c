/* Verifying blobs on the disk.
 *
 * A scan hashes a whole file: open -> step* -> close. The last step compares the digest: a match
 * repairs the sums, a mismatch or an unreadable sector moves the file to quarantine/. The scan owns
 * its descriptor.
 *
 * A check compares single chunks of a file that the caller has open with their sums. If one
 * differs, the digest of the whole blob decides: if that matches, the sums were damaged, and the
 * chunk is checked again with new ones. */

#include "store/blobs/scan.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/read.h"
#include "store/blobs/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

constexpr unsigned SCAN_PIECE = 256 * 1024;
constexpr unsigned SCAN_ALIGN = 4096;
constexpr unsigned CHECK_PIECE = 128 * 1024;

/* --- whole blobs ----------------------------------------------------------------------------- */

struct blob_scan {
    struct blob_store *store;
    struct digest digest;
    int fd;
    uint64_t size, offset;
    struct hasher hasher;
    struct hasher answer; /* Hashes the challenge, if there is one, and the content. */
    bool is_challenged;
    struct chunk_sums sums;
    uint8_t *piece; /* Aligned for O_DIRECT. */
};

/* Without O_DIRECT (EINVAL), ask the kernel to drop the cached pages and read as usual. Such a read
 * is no use of the blob (store/blobs/read_times.h), but only a file's owner may say so. */
static void scan_past_cache(struct blob_scan *scan)
{
    int flags = fcntl(scan->fd, F_GETFL);

    if (flags >= 0 && fcntl(scan->fd, F_SETFL, flags | O_NOATIME) == 0) {
        flags |= O_NOATIME;
    }
    if (flags < 0 || fcntl(scan->fd, F_SETFL, flags | O_DIRECT) != 0) {
        (void)posix_fadvise(scan->fd, 0, 0, POSIX_FADV_DONTNEED);
    }
}

enum error blob_scan_open(struct blob_store *store, const struct digest *digest, bool from_disk,
                          struct blob_scan **out, struct reason *why)
{
    uint64_t size = 0;
    int fd = -1;
    enum error error = blob_open(store, digest, &fd, &size, why);
    struct blob_scan *scan;

    if (error != OK) {
        return error;
    }
    scan = memory_zero(sizeof *scan);
    scan->store = store;
    scan->digest = *digest;
    scan->fd = fd;
    scan->size = size;
    hasher_init(&scan->hasher, digest->algorithm);
    chunk_sums_init(&scan->sums);
    scan->piece = aligned_alloc(SCAN_ALIGN, SCAN_PIECE);
    CHECK(scan->piece != NULL);
    if (from_disk) {
        scan_past_cache(scan);
    }
    *out = scan;
    return OK;
}

void blob_scan_challenge(struct blob_scan *scan, struct bytes challenge)
{
    PRE(!scan->is_challenged && scan->offset == 0);
    hasher_init(&scan->answer, DIGEST_SHA256);
    hasher_update(&scan->answer, challenge);
    scan->is_challenged = true;
}

void blob_scan_answer(const struct blob_scan *scan, struct digest *out)
{
    PRE(scan->is_challenged);
    hasher_peek(&scan->answer, out);
}

void blob_scan_close(struct blob_scan *scan)
{
    close(scan->fd);
    chunk_sums_release(&scan->sums);
    free(scan->piece);
    free(scan);
}

/* The content is verified, so the sums computed from it are right: replace stored ones that
 * differ. */
static void scan_repair_sums(struct blob_scan *scan)
{
    struct chunk_sums kept;

    if (scan->sums.size <= CHUNK_SIZE) {
        return;
    }
    chunk_sums_init(&kept);
    if (blob_sums_load(scan->store, &scan->digest, scan->sums.size, &kept) != OK ||
        !chunk_sums_equal(&kept, &scan->sums)) {
        blob_sums_save(scan->store, &scan->digest, &scan->sums);
    }
    chunk_sums_release(&kept);
}

static enum error scan_judge(struct blob_scan *scan, struct reason *why)
{
    struct digest actual;

    hasher_peek(&scan->hasher, &actual);
    if (!digest_equal(&actual, &scan->digest)) {
        return blob_damaged(scan->store, &scan->digest, scan->fd, why);
    }
    scan_repair_sums(scan);
    return OK;
}

static ssize_t scan_read_once(struct blob_scan *scan)
{
    ssize_t got;

    do {
        got = pread(scan->fd, scan->piece, SCAN_PIECE, (off_t)scan->offset);
    } while (got < 0 && errno == EINTR);
    return got;
}

/* Read one piece; only the last one is short. Returns 0 or an errno. A direct read must start and
 * end on a block, so a short read is not continued. If direct reads do not work (EINVAL), or report
 * a bad sector as ENODATA, read through the page cache, which reports bad sectors as EIO. */
static int scan_read(struct blob_scan *scan, size_t *n)
{
    ssize_t got = scan_read_once(scan);

    if (got < 0 && (errno == EINVAL || errno == ENODATA)) {
        int flags = fcntl(scan->fd, F_GETFL);

        (void)fcntl(scan->fd, F_SETFL, flags & ~O_DIRECT);
        got = scan_read_once(scan);
    }
    *n = got > 0 ? (size_t)got : 0;
    return got < 0 ? errno : 0;
}

enum error blob_scan_step(struct blob_scan *scan, size_t bytes, size_t *n, bool *is_done,
                          struct reason *why)
{
    *n = 0;
    *is_done = false;
    while (*n < bytes && !*is_done) {
        size_t got;
        int code = scan_read(scan, &got);

        if (code != 0) {
            return blob_unread(scan->store, &scan->digest, scan->fd, code, why);
        }
        hasher_update(&scan->hasher, bytes_of(scan->piece, got));
        if (scan->is_challenged) {
            hasher_update(&scan->answer, bytes_of(scan->piece, got));
        }
        chunk_sums_update(&scan->sums, bytes_of(scan->piece, got));
        scan->offset += got;
        *n += got;
        *is_done = got == 0 || scan->offset >= scan->size;
    }
    return *is_done ? scan_judge(scan, why) : OK;
}

/* Like blob_verify(). If sums is not NULL, it gets the sums of the content; an error leaves it
 * unchanged. */
static enum error verify_sums(struct blob_store *store, const struct digest *digest,
                              struct chunk_sums *sums, struct reason *why)
{
    struct blob_scan *scan;
    bool is_done = false;
    enum error error = blob_scan_open(store, digest, false, &scan, why);

    if (error != OK) {
        return error;
    }
    while (error == OK && !is_done) {
        size_t n;

        error = blob_scan_step(scan, 16 * SCAN_PIECE, &n, &is_done, why);
    }
    if (error == OK && sums != NULL) {
        chunk_sums_release(sums);
        *sums = scan->sums;
        chunk_sums_init(&scan->sums);
    }
    blob_scan_close(scan);
    return error;
}

enum error blob_verify(struct blob_store *store, const struct digest *digest, struct reason *why)
{
    return verify_sums(store, digest, NULL, why);
}

/* --- parts of blobs -------------------------------------------------------------------------- */

struct blob_check {
    struct blob_store *store;
    struct digest digest;
    int fd;
    uint64_t size;
    uv_mutex_t lock; /* For the sums. */
    struct chunk_sums sums;
};

/* Load the sums; compute missing or damaged ones again from content that matches the digest. If a
 * full disk prevents saving them, readers continue anyway. The blob is verified by name, which may
 * belong to another file by now (replaced after damage), but sums depend only on the digest, so
 * they fit the open file too. */
static enum error check_load(struct blob_check *check, struct reason *why)
{
    struct chunk_sums sums, old;
    enum error error;

    chunk_sums_init(&sums);
    error = blob_sums_load(check->store, &check->digest, check->size, &sums);
    if (error != OK) {
        error = verify_sums(check->store, &check->digest, &sums, why);
        if (error == OK && sums.size != check->size) {
            chunk_sums_release(&sums);
            error =
                fail(why, ERROR_IO, "the open copy of a blob differs in size from the intact copy");
        }
    }
    uv_mutex_lock(&check->lock);
    old = check->sums;
    check->sums = sums;
    uv_mutex_unlock(&check->lock);
    chunk_sums_release(&old);
    return error;
}

enum error blob_check_open(struct blob_store *store, const struct digest *digest, int fd,
                           uint64_t size, struct blob_check **out, struct reason *why)
{
    struct blob_check *check = memory_zero(sizeof *check);
    enum error error;

    check->store = store;
    check->digest = *digest;
    check->fd = fd;
    check->size = size;
    CHECK(uv_mutex_init(&check->lock) == 0);
    chunk_sums_init(&check->sums);
    error = size > CHUNK_SIZE ? check_load(check, why) : OK;
    if (error != OK) {
        blob_check_close(check);
        return error;
    }
    *out = check;
    return OK;
}

void blob_check_close(struct blob_check *check)
{
    chunk_sums_release(&check->sums);
    uv_mutex_destroy(&check->lock);
    free(check);
}

static enum error chunk_check(struct blob_check *check, uint64_t number, uint8_t *piece,
                              struct reason *why)
{
    uint64_t offset = number * CHUNK_SIZE;
    uint64_t end = check->size - offset < CHUNK_SIZE ? check->size : offset + CHUNK_SIZE;
    uint32_t crc = 0;
    bool is_right;

    while (offset < end) {
        size_t size = end - offset < CHECK_PIECE ? (size_t)(end - offset) : CHECK_PIECE, n;
        enum error error = durable_read_at(check->fd, piece, size, offset, &n, why);

        if (error != OK && errno != EIO) {
            return error; /* The content may be good. */
        }
        if (error != OK || n < size) {
            return fail(why, ERROR_CORRUPT, "a piece of the blob cannot be read");
        }
        crc = crc32c_extend(crc, bytes_of(piece, n));
        offset += n;
    }
    uv_mutex_lock(&check->lock);
    is_right = chunk_sums_has(&check->sums, (size_t)number, crc);
    uv_mutex_unlock(&check->lock);
    return is_right
               ? OK
               : fail(why, ERROR_CORRUPT, "chunk %" PRIu64 " does not match its checksum", number);
}

/* A chunk and its sum differ: the digest tells which of them is damaged. */
static enum error chunk_dispute(struct blob_check *check, uint64_t number, uint8_t *piece,
                                struct reason *why)
{
    enum error error = blob_verify(check->store, &check->digest, why);

    if (error == OK) {
        error = check_load(check, why);
    }
    return error == OK ? chunk_check(check, number, piece, why) : error;
}

/* A blob of one chunk is checked by its digest. */
static enum error whole_check(struct blob_check *check, struct reason *why)
{
    struct digest actual;
    enum error error = blob_hash_file(check->fd, check->digest.algorithm, &actual, NULL, why);

    if (error != OK) {
        return blob_unread(check->store, &check->digest, check->fd, errno, why);
    }
    return digest_equal(&actual, &check->digest)
               ? OK
               : blob_damaged(check->store, &check->digest, check->fd, why);
}

enum error blob_check_range(struct blob_check *check, uint64_t offset, uint64_t length,
                            struct reason *why)
{
    enum error error = OK;
    uint8_t *piece;

    PRE(length > 0 && length <= check->size && offset <= check->size - length);
    if (check->size <= CHUNK_SIZE) {
        return whole_check(check, why);
    }
    piece = memory_alloc(CHECK_PIECE);
    for (uint64_t number = offset / CHUNK_SIZE;
         error == OK && number * CHUNK_SIZE < offset + length; number++) {
        error = chunk_check(check, number, piece, why);
        if (error == ERROR_CORRUPT) {
            error = chunk_dispute(check, number, piece, why);
        }
    }
    free(piece);
    return error;
}
