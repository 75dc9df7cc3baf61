#include "raft/disk/segment_prepare.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "raft/disk/segment.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Zeros are written rather than only allocated: ext4 and xfs mark allocated blocks as unwritten,
 * and the sync of an append would then have to commit the change of that mark (measured: p50 189 us
 * against 137 us). Page by page, because the kernel caches the data of one call as one piece: an
 * append of a few hundred bytes would then walk through all blocks of a piece of a megabyte. */

constexpr unsigned SYNC_EVERY = 1 << 20;

static bool is_full(int errnum)
{
    return errnum == ENOSPC || errnum == EDQUOT || errnum == EFBIG;
}

static enum error fill_page(int fd, uint64_t offset, const char *path, struct reason *why)
{
    static const uint8_t zeros[SEGMENT_PAGE];
    ssize_t written;

    do {
        written = pwrite(fd, zeros, sizeof zeros, (off_t)offset);
    } while (written < 0 && errno == EINTR);
    if (written < 0 && !is_full(errno)) {
        return fail_errno(why, errno, "write %s", path);
    }
    return written == sizeof zeros ? OK : fail(why, ERROR_FULL, "no space for all of %s", path);
}

static enum error fill(int fd, uint64_t size, const char *path, struct reason *why)
{
    enum error error = OK;

    /* Some file systems cannot preallocate; there, writing the zeros below allocates. */
    if (fallocate(fd, 0, 0, (off_t)size) != 0 && is_full(errno)) {
        error = fail(why, ERROR_FULL, "no space for the %llu bytes of %s: free some space",
                     (unsigned long long)size, path);
    }
    for (uint64_t offset = 0; offset < size && error == OK; offset += SEGMENT_PAGE) {
        bool is_due = (offset + SEGMENT_PAGE) % SYNC_EVERY == 0 || offset + SEGMENT_PAGE == size;

        error = fill_page(fd, offset, path, why);
        if (error == OK && is_due &&
            (FAILPOINT_FAILS("segment.prepare_sync") || fdatasync(fd) != 0)) {
            error = fail_errno(why, errno, "sync %s", path);
        }
    }
    return error;
}

enum error segment_prepare(const char *directory, uint64_t number, uint64_t file_size, int *fd,
                           struct reason *why)
{
    char path[PATH_MAX], name[SEGMENT_NAME_MAX];
    enum error error;

    PRE(file_size % SEGMENT_PAGE == 0);
    segment_name("spare", number, name);
    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, name);
    }
    unlink(path);
    *fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (*fd < 0) {
        enum error kind = is_full(errno)    ? ERROR_FULL
                          : errno == ENOENT ? ERROR_NOT_FOUND
                                            : ERROR_IO;

        return fail(why, kind, "create %s: error %d", path, errno);
    }
    FAILPOINT("segment.before_prepare");
    error = fill(*fd, file_size, path, why);
    FAILPOINT("segment.after_prepare");
    if (error != OK) {
        close(*fd);
        *fd = -1;
        unlink(path);
    }
    return error;
}

enum error segment_activate(const char *directory, int fd, const struct segment_header *header,
                            struct reason *why)
{
    char from[PATH_MAX], to[PATH_MAX], spare[SEGMENT_NAME_MAX], segment[SEGMENT_NAME_MAX];
    uint8_t bytes[SEGMENT_HEADER_SIZE];
    enum error error;

    segment_name("spare", header->number, spare);
    segment_name("segment", header->number, segment);
    if (snprintf(from, sizeof from, "%s/%s", directory, spare) >= (int)sizeof from ||
        snprintf(to, sizeof to, "%s/%s", directory, segment) >= (int)sizeof to) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, segment);
    }
    segment_header_encode(header, bytes);
    error = durable_write_at(fd, bytes_of(bytes, sizeof bytes), 0, why);
    if (error != OK) {
        return error;
    }
    FAILPOINT("segment.before_header_sync");
    if (FAILPOINT_FAILS("segment.header_sync") || fdatasync(fd) != 0) {
        return fail_errno(why, errno, "sync %s", from);
    }
    FAILPOINT("segment.before_rename");
    if (rename(from, to) != 0) {
        return fail_errno(why, errno, "rename %s to %s", from, to);
    }
    FAILPOINT("segment.after_rename");
    return durable_sync_directory(directory, why);
}
