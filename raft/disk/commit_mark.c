#include "raft/disk/commit_mark.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/durable.h"
#include "base/error.h"
#include "raft/disk/little_endian.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

constexpr unsigned MARK_MAGIC = 0x4b52414d; /* "MARK" */
constexpr unsigned MARK_VERSION = 1;
constexpr unsigned MARK_CRC_AT = 24;
constexpr unsigned MARK_SIZE = MARK_CRC_AT + 4u;

static enum error open_mark(const char *directory, int flags, int *fd, struct reason *why)
{
    char path[PATH_MAX];

    if (snprintf(path, sizeof path, "%s/committed", directory) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/committed is too long", directory);
    }
    *fd = open(path, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
    return *fd >= 0 ? OK : fail_errno(why, errno, "open %s", path);
}

void commit_mark_read(const char *directory, struct commit_mark *out)
{
    uint8_t bytes[MARK_SIZE] = {};
    size_t n = 0;
    int fd;

    *out = (struct commit_mark){};
    if (open_mark(directory, O_RDONLY, &fd, NULL) != OK) {
        return;
    }
    if (durable_read_at(fd, bytes, sizeof bytes, 0, &n, NULL) == OK && n == sizeof bytes &&
        get_u32(bytes) == MARK_MAGIC && get_u32(bytes + 4) == MARK_VERSION &&
        get_u32(bytes + MARK_CRC_AT) == crc32c(bytes_of(bytes, MARK_CRC_AT))) {
        out->index = get_u64(bytes + 8);
        out->term = get_u64(bytes + 16);
    }
    close(fd);
}

enum error commit_mark_write(const char *directory, const struct commit_mark *mark,
                             struct reason *why)
{
    uint8_t bytes[MARK_SIZE];
    enum error error;
    int fd;

    put_u32(bytes, MARK_MAGIC);
    put_u32(bytes + 4, MARK_VERSION);
    put_u64(bytes + 8, mark->index);
    put_u64(bytes + 16, mark->term);
    put_u32(bytes + MARK_CRC_AT, crc32c(bytes_of(bytes, MARK_CRC_AT)));
    error = open_mark(directory, O_WRONLY | O_CREAT, &fd, why);
    if (error == OK) {
        error = durable_write_at(fd, bytes_of(bytes, sizeof bytes), 0, why);
        close(fd);
    }
    return error;
}
