#include "base/durable.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "base/random.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

/* Missing in linux/magic.h of some releases. */
constexpr int ZFS_MAGIC = 0x2fc12fc1;
constexpr unsigned BCACHEFS_MAGIC = 0xca451a4e;

enum error durable_write_at(int descriptor, struct bytes content, uint64_t offset,
                            struct reason *why)
{
    while (content.size > 0) {
        ssize_t n = pwrite(descriptor, content.data, content.size, (off_t)offset);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return fail_errno(why, errno, "write of %zu bytes at %llu", content.size,
                              (unsigned long long)offset);
        }
        content = bytes_slice(content, (size_t)n, content.size);
        offset += (uint64_t)n;
    }
    return OK;
}

enum error durable_read_at(int descriptor, void *out, size_t size, uint64_t offset, size_t *n,
                           struct reason *why)
{
    *n = 0;
    while (*n < size) {
        ssize_t got = pread(descriptor, (uint8_t *)out + *n, size - *n, (off_t)(offset + *n));

        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            int code = errno;
            enum error error = fail_errno(why, code, "read of %zu bytes at %llu", size,
                                          (unsigned long long)offset);

            errno = code;
            return error;
        }
        if (got == 0) {
            break;
        }
        *n += (size_t)got;
    }
    return OK;
}

enum error durable_sync_directory(const char *path, struct reason *why)
{
    enum error error = OK;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0) {
        return fail_errno(why, errno, "open directory %s", path);
    }
    FAILPOINT("directory.before_sync");
    if (FAILPOINT_FAILS("directory.sync") || fsync(fd) != 0) {
        error = fail_errno(why, errno, "sync directory %s", path);
    }
    FAILPOINT("directory.after_sync");
    close(fd);
    return error;
}

/* like: the owner, group and mode for the new file, or NULL. */
static enum error write_synced(const char *path, mode_t mode, const struct stat *like,
                               struct bytes content, struct reason *why)
{
    enum error error = OK;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);

    if (fd < 0) {
        return fail_errno(why, errno, "create %s", path);
    }
    if (like != NULL &&
        (fchown(fd, like->st_uid, like->st_gid) != 0 || fchmod(fd, like->st_mode & 07777) != 0)) {
        error = fail_errno(why, errno, "set the owner of %s", path);
    }
    error = error == OK ? durable_write_at(fd, content, 0, why) : error;
    FAILPOINT("durable.before_sync");
    if (error == OK && (FAILPOINT_FAILS("durable.sync") || fdatasync(fd) != 0)) {
        error = fail_errno(why, errno, "sync %s", path);
    }
    if (close(fd) != 0 && error == OK) {
        error = fail_errno(why, errno, "close %s", path);
    }
    return error;
}

static enum error write_and_rename(const char *directory, const char *name, mode_t mode,
                                   const struct stat *like, struct bytes content,
                                   struct reason *why)
{
    char path[PATH_MAX], temporary[PATH_MAX];
    enum error error;

    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path ||
        snprintf(temporary, sizeof temporary, "%s/.%s.%016llx", directory, name,
                 (unsigned long long)random_u64()) >= (int)sizeof temporary) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, name);
    }
    error = write_synced(temporary, mode, like, content, why);
    FAILPOINT("durable.before_rename");
    if (error == OK && (FAILPOINT_FAILS("durable.rename") || rename(temporary, path) != 0)) {
        error = fail_errno(why, errno, "rename %s to %s", temporary, path);
    }
    if (error != OK) {
        unlink(temporary);
        return error;
    }
    FAILPOINT("durable.after_rename");
    return durable_sync_directory(directory, why);
}

enum error durable_write(const char *directory, const char *name, mode_t mode, struct bytes content,
                         struct reason *why)
{
    return write_and_rename(directory, name, mode, NULL, content, why);
}

enum error durable_replace(const char *directory, const char *name, struct bytes content,
                           struct reason *why)
{
    char path[PATH_MAX];
    struct stat old;

    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path ||
        stat(path, &old) != 0) {
        return fail_errno(why, errno == 0 ? ENAMETOOLONG : errno, "replace %s/%s", directory, name);
    }
    return write_and_rename(directory, name, 0600, &old, content, why);
}

static enum error read_all(int fd, const char *path, size_t limit, struct buffer *out,
                           struct reason *why)
{
    uint8_t chunk[65536];
    uint64_t offset = 0;
    size_t n;

    do {
        enum error error = durable_read_at(fd, chunk, sizeof chunk, offset, &n, why);

        if (error != OK) {
            reason_prefix(why, "%s", path);
            return error;
        }
        buffer_append(out, bytes_of(chunk, n));
        offset += n;
    } while (n == sizeof chunk && buffer_status(out) == OK);
    if (buffer_status(out) != OK) {
        return fail(why, ERROR_TOO_LARGE, "%s is larger than %zu bytes", path, limit);
    }
    return OK;
}

enum error durable_read(const char *directory, const char *name, size_t limit, struct buffer *out,
                        struct reason *why)
{
    char path[PATH_MAX];
    enum error error;
    int fd;

    buffer_init(out, limit);
    if (snprintf(path, sizeof path, "%s%s%s", directory, directory[0] != '\0' ? "/" : "", name) >=
        (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, name);
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail_errno(why, errno, "open %s", path);
    }
    error = read_all(fd, path, limit, out, why);
    close(fd);
    return error;
}

enum error durable_make_directory(const char *path, struct reason *why)
{
    char parent[PATH_MAX];
    struct stat info;
    char *slash;
    enum error error;

    if (stat(path, &info) == 0) {
        return S_ISDIR(info.st_mode) ? OK : fail(why, ERROR_EXISTS, "%s is not a directory", path);
    }
    if (snprintf(parent, sizeof parent, "%s", path) >= (int)sizeof parent) {
        return fail(why, ERROR_INVALID, "path %s is too long", path);
    }
    slash = strrchr(parent, '/');
    if (slash == parent || slash == NULL) {
        snprintf(parent, sizeof parent, "%s", slash == NULL ? "." : "/");
    } else {
        *slash = '\0';
    }
    error = durable_make_directory(parent, why);
    if (error != OK) {
        return error;
    }
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        return fail_errno(why, errno, "create directory %s", path);
    }
    FAILPOINT("directory.after_make");
    return durable_sync_directory(parent, why);
}

void durable_overwrite_in_place(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct statfs disk;
    int flags = 0;

    if (fd < 0) {
        return;
    }
    if (fstatfs(fd, &disk) == 0 && disk.f_type == BTRFS_SUPER_MAGIC &&
        ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
    }
    close(fd);
}

bool durable_overwrites(int descriptor)
{
    struct statfs disk;
    int flags = 0;

    if (fstatfs(descriptor, &disk) != 0 || disk.f_type == ZFS_MAGIC ||
        disk.f_type == BCACHEFS_MAGIC) {
        return false;
    }
    return disk.f_type != BTRFS_SUPER_MAGIC ||
           (ioctl(descriptor, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL) != 0);
}

static bool is_linux_from(unsigned long major, unsigned long minor)
{
    struct utsname system;
    unsigned long found;
    char *rest;

    if (uname(&system) != 0) {
        return false;
    }
    found = strtoul(system.release, &rest, 10);
    return found > major ||
           (found == major && *rest == '.' && strtoul(rest + 1, NULL, 10) >= minor);
}

bool durable_can_sync_all(int descriptor)
{
    struct statfs disk;

    return is_linux_from(5, 17) && fstatfs(descriptor, &disk) == 0 &&
           (disk.f_type == EXT4_SUPER_MAGIC || disk.f_type == XFS_SUPER_MAGIC ||
            disk.f_type == BTRFS_SUPER_MAGIC || disk.f_type == TMPFS_MAGIC);
}

/* syncfs() may succeed on a file system that has shut down; fsync() does not. */
enum error durable_sync_all(int directory, struct reason *why)
{
    return syncfs(directory) == 0 && fsync(directory) == 0
               ? OK
               : fail_errno(why, errno, "sync the file system");
}

constexpr size_t COPY_PIECE = 1 << 20;

static enum error copy_pieces(int from, int to, struct reason *why)
{
    uint8_t *piece = memory_alloc(COPY_PIECE);
    enum error error = OK;
    uint64_t offset = 0;
    size_t n = COPY_PIECE;

    while (error == OK && n == COPY_PIECE) {
        error = durable_read_at(from, piece, COPY_PIECE, offset, &n, why);
        if (error == OK) {
            error = durable_write_at(to, bytes_of(piece, n), offset, why);
        }
        offset += n;
    }
    free(piece);
    return error == OK && fdatasync(to) != 0 ? fail_errno(why, errno, "sync") : error;
}

enum error durable_copy(const char *from, const char *directory, const char *name,
                        struct reason *why)
{
    int source = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC), target;
    char path[PATH_MAX];
    enum error error;

    if (source < 0) {
        return fail_errno(why, errno, "open %s", from);
    }
    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path) {
        close(source);
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, name);
    }
    target = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (target < 0) {
        error = fail_errno(why, errno, "create %s", path);
        close(source);
        return error;
    }
    error = copy_pieces(source, target, why);
    if (error != OK) {
        reason_prefix(why, "copy %s to %s", from, path);
    }
    close(source);
    close(target);
    return error;
}

enum error durable_lock(const char *directory, int *descriptor, struct reason *why)
{
    char path[PATH_MAX];

    *descriptor = -1;
    if (snprintf(path, sizeof path, "%s/lock", directory) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/lock is too long", directory);
    }
    *descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (*descriptor < 0 && errno == EROFS) {
        return fail(why, ERROR_IO,
                    "%s is read-only: mount it writable, or, for a systemd service, add "
                    "ReadWritePaths=%s to its unit",
                    directory, directory);
    }
    if (*descriptor < 0) {
        return fail_errno(why, errno, "open %s", path);
    }
    if (flock(*descriptor, LOCK_EX | LOCK_NB) != 0) {
        enum error error =
            errno == EWOULDBLOCK
                ? fail(why, ERROR_BUSY, "another process is using %s; stop it first", directory)
                : fail_errno(why, errno, "lock %s", path);

        close(*descriptor);
        *descriptor = -1;
        return error;
    }
    return OK;
}
