/* The system calls of the product, on a host's disk. */

#include "base/assert.h"
#include "tests/sim/world/disk_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/host.h"
#include "tests/sim/world/years.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr int FD_FIRST = 100000;
constexpr unsigned FILES_MAX = 256;
constexpr unsigned DIRS_MAX = 8;
constexpr unsigned SLOW_MAX_US = 400000;

struct open_file {
    struct disk *disk; /* NULL: free. */
    struct inode *inode;
    char path[DISK_PATH_MAX];
    bool is_locked;
};

struct virtual_dir {
    DIR *handle; /* Points at itself: says that it is one of these. */
    struct disk *disk;
    char path[DISK_PATH_MAX];
    size_t next;
    int fd;
    struct dirent entry;
};

static struct open_file files[FILES_MAX];
static struct virtual_dir dirs[DIRS_MAX];

/* --- open files ------------------------------------------------------------------------------ */

bool inode_is_open(const struct inode *inode)
{
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (files[i].disk != NULL && files[i].inode == inode) {
            return true;
        }
    }
    return false;
}

void disk_close_files(struct disk *disk)
{
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (files[i].disk == disk) {
            files[i].disk = NULL;
        }
    }
    for (size_t i = 0; i < DIRS_MAX; i++) {
        if (dirs[i].disk == disk) {
            dirs[i].disk = NULL;
        }
    }
}

static struct disk *disk_of(const char *path)
{
    return strncmp(path, DISK_ROOT, strlen(DISK_ROOT)) == 0 ? &host_current()->disk : NULL;
}

static struct open_file *file_of(int fd)
{
    if (fd < FD_FIRST) {
        return NULL;
    }
    CHECK(fd < FD_FIRST + (int)FILES_MAX && files[fd - FD_FIRST].disk != NULL);
    return &files[fd - FD_FIRST];
}

static int file_open(struct disk *disk, struct inode *inode, const char *path)
{
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (files[i].disk == NULL) {
            files[i] = (struct open_file){.disk = disk, .inode = inode};
            snprintf(files[i].path, sizeof files[i].path, "%s", path);
            return FD_FIRST + (int)i;
        }
    }
    errno = EMFILE;
    return -1;
}

/* --- the system calls ------------------------------------------------------------------------ */

#define WRAP(result, name, ...)                                                                    \
    result __real_##name(__VA_ARGS__);                                                             \
    result __wrap_##name(__VA_ARGS__);                                                             \
    result __wrap_##name(__VA_ARGS__)

static int fails(int code)
{
    errno = code;
    return -1;
}

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    struct disk *disk = disk_of(path);
    struct disk_name *name;
    va_list args;
    mode_t mode;

    va_start(args, flags);
    mode = (flags & O_CREAT) != 0 ? va_arg(args, mode_t) : 0;
    va_end(args);
    if (disk == NULL) {
        return __real_open(path, flags, mode);
    }
    name = disk_find(&disk->now, path);
    if (name == NULL && (flags & O_CREAT) == 0) {
        return fails(ENOENT);
    }
    if (name != NULL && (flags & O_EXCL) != 0) {
        return fails(EEXIST);
    }
    if (name != NULL) {
        return file_open(disk, name->inode, path);
    }
    return file_open(disk, disk_make_file(disk, path), path);
}

WRAP(int, close, int fd)
{
    struct open_file *file = file_of(fd);

    if (file == NULL) {
        return __real_close(fd);
    }
    file->disk = NULL;
    return 0;
}

WRAP(ssize_t, pread, int fd, void *out, size_t size, off_t offset)
{
    struct open_file *file = file_of(fd);
    size_t at = (size_t)offset, n;

    if (file == NULL) {
        return __real_pread(fd, out, size, offset);
    }
    if (at >= file->inode->now.size) {
        return 0;
    }
    n = file->inode->now.size - at;
    n = n < size ? n : size;
    memcpy(out, file->inode->now.bytes + at, n);
    return (ssize_t)n;
}

WRAP(ssize_t, pwrite, int fd, const void *data, size_t size, off_t offset)
{
    struct open_file *file = file_of(fd);

    if (file == NULL) {
        return __real_pwrite(fd, data, size, offset);
    }
    inode_write(file->inode, data, size, (size_t)offset);
    return (ssize_t)size;
}

/* What a sync takes; the others of the host run meanwhile. */
static int sync_wait(struct disk *disk)
{
    uint64_t us = disk->sync_us + draw(0, disk->sync_us);

    if (engine_now() < disk->slow_until) {
        us += draw(0, SLOW_MAX_US);
    }
    fiber_sleep(us);
    while (engine_now() < disk->hung_until) {
        fiber_sleep(SLOW_MAX_US);
    }
    if (disk->fail_sync_in > 0 && --disk->fail_sync_in == 0) {
        return fails(EIO);
    }
    return 0;
}

static int sync_file(struct open_file *file)
{
    struct disk *disk = file->disk;
    struct inode *inode = file->inode;

    years_sync(host_current(), file->path);
    if (disk->lies || (inode == NULL && disk->forgets_names)) {
        return 0;
    }
    if (sync_wait(disk) != 0) {
        return -1;
    }
    if (inode != NULL) {
        inode_sync(inode);
    } else {
        disk_sync_directory(disk, file->path);
    }
    return 0;
}

WRAP(int, fdatasync, int fd)
{
    struct open_file *file = file_of(fd);

    return file == NULL ? __real_fdatasync(fd) : sync_file(file);
}

WRAP(int, fsync, int fd)
{
    struct open_file *file = file_of(fd);

    return file == NULL ? __real_fsync(fd) : sync_file(file);
}

WRAP(int, fallocate, int fd, int mode, off_t offset, off_t size)
{
    struct open_file *file = file_of(fd);

    if (file == NULL) {
        return __real_fallocate(fd, mode, offset, size);
    }
    if (file->disk->is_full) {
        return fails(ENOSPC);
    }
    content_reach(&file->inode->now, (size_t)(offset + size));
    return 0;
}

static void fill_stat(const struct inode *inode, struct stat *out)
{
    memset(out, 0, sizeof *out);
    out->st_mode = inode != NULL ? S_IFREG | 0600 : S_IFDIR | 0700;
    out->st_uid = geteuid();
    out->st_size = inode != NULL ? (off_t)inode->now.size : 0;
}

WRAP(int, fstat, int fd, struct stat *out)
{
    struct open_file *file = file_of(fd);

    if (file == NULL) {
        return __real_fstat(fd, out);
    }
    fill_stat(file->inode, out);
    return 0;
}

WRAP(int, stat, const char *path, struct stat *out)
{
    struct disk *disk = disk_of(path);
    struct disk_name *name;

    if (disk == NULL) {
        return __real_stat(path, out);
    }
    name = disk_find(&disk->now, path);
    if (name == NULL) {
        return fails(ENOENT);
    }
    fill_stat(name->inode, out);
    return 0;
}

/* There are no links. */
WRAP(int, lstat, const char *path, struct stat *out)
{
    return disk_of(path) == NULL ? __real_lstat(path, out) : __wrap_stat(path, out);
}

WRAP(int, access, const char *path, int mode)
{
    struct disk *disk = disk_of(path);

    if (disk == NULL) {
        return __real_access(path, mode);
    }
    return disk_find(&disk->now, path) != NULL ? 0 : fails(ENOENT);
}

WRAP(int, faccessat, int directory, const char *path, int mode, int flags)
{
    return disk_of(path) == NULL ? __real_faccessat(directory, path, mode, flags)
                                 : __wrap_access(path, mode);
}

WRAP(int, chmod, const char *path, mode_t mode)
{
    return disk_of(path) == NULL ? __real_chmod(path, mode) : 0;
}

WRAP(int, rename, const char *from, const char *to)
{
    struct disk *disk = disk_of(from);
    struct disk_name *name;

    if (disk == NULL) {
        return __real_rename(from, to);
    }
    name = disk_find(&disk->now, from);
    if (name == NULL) {
        return fails(ENOENT);
    }
    disk->groups++;
    disk_change(disk, to, name->inode, false, disk->groups);
    disk_change(disk, from, NULL, true, disk->groups);
    return 0;
}

static int remove_path(struct disk *disk, const char *path)
{
    if (disk_find(&disk->now, path) == NULL) {
        return fails(ENOENT);
    }
    disk_change(disk, path, NULL, true, ++disk->groups);
    return 0;
}

WRAP(int, unlink, const char *path)
{
    struct disk *disk = disk_of(path);

    return disk == NULL ? __real_unlink(path) : remove_path(disk, path);
}

WRAP(int, unlinkat, int fd, const char *name, int flags)
{
    struct open_file *file = file_of(fd);
    char path[2 * DISK_PATH_MAX];

    if (file == NULL) {
        return __real_unlinkat(fd, name, flags);
    }
    snprintf(path, sizeof path, "%s/%s", file->path, name);
    return remove_path(file->disk, path);
}

WRAP(int, mkdir, const char *path, mode_t mode)
{
    struct disk *disk = disk_of(path);

    if (disk == NULL) {
        return __real_mkdir(path, mode);
    }
    if (disk_find(&disk->now, path) != NULL) {
        return fails(EEXIST);
    }
    disk_change(disk, path, NULL, false, ++disk->groups);
    return 0;
}

WRAP(int, flock, int fd, int operation)
{
    struct open_file *file = file_of(fd);

    if (file == NULL) {
        return __real_flock(fd, operation);
    }
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (files[i].disk != NULL && files[i].inode == file->inode && files[i].is_locked) {
            return fails(EWOULDBLOCK);
        }
    }
    file->is_locked = true;
    return 0;
}

static struct virtual_dir *dir_of(DIR *dir)
{
    uintptr_t at = (uintptr_t)dir;

    return at >= (uintptr_t)dirs && at < (uintptr_t)(dirs + DIRS_MAX) ? (struct virtual_dir *)at
                                                                      : NULL;
}

WRAP(DIR *, opendir, const char *path)
{
    struct disk *disk = disk_of(path);

    if (disk == NULL) {
        return __real_opendir(path);
    }
    for (size_t i = 0; i < DIRS_MAX; i++) {
        struct virtual_dir *dir = &dirs[i];

        if (dir->disk == NULL) {
            *dir = (struct virtual_dir){.disk = disk, .fd = file_open(disk, NULL, path)};
            snprintf(dir->path, sizeof dir->path, "%s", path);
            return (DIR *)(void *)dir;
        }
    }
    IMPOSSIBLE("more open directories than there can be");
}

WRAP(struct dirent *, readdir, DIR *handle)
{
    struct virtual_dir *dir = dir_of(handle);

    if (dir == NULL) {
        return __real_readdir(handle);
    }
    /* From the back, so that the caller may remove what it was just given. */
    if (dir->next == 0) {
        dir->next = dir->disk->now.n + 1;
    }
    while (--dir->next > 0) {
        const char *path = dir->disk->now.items[dir->next - 1].path;

        if (path_is_in(path, dir->path)) {
            snprintf(dir->entry.d_name, sizeof dir->entry.d_name, "%s",
                     path + strlen(dir->path) + 1);
            return &dir->entry;
        }
    }
    dir->next = 1;
    return NULL;
}

WRAP(int, closedir, DIR *handle)
{
    struct virtual_dir *dir = dir_of(handle);

    if (dir == NULL) {
        return __real_closedir(handle);
    }
    __wrap_close(dir->fd);
    dir->disk = NULL;
    return 0;
}

WRAP(int, dirfd, DIR *handle)
{
    struct virtual_dir *dir = dir_of(handle);

    return dir == NULL ? __real_dirfd(handle) : dir->fd;
}
