/* Preloaded into a node: the n-th call that changes or reads a file, or the n-th allocation, fails;
 * syncs and reads take their time. What to do is in a small file that the test maps as well
 * (FAULT_IO_CONTROL), so that it can be armed and read while the node runs. Only regular files and
 * directories count, never the log on standard error. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

struct control {
    _Atomic int64_t io_calls, io_at, io_errno, io_from_then_on;
    _Atomic int64_t memory_calls, memory_at;
    _Atomic int64_t read_calls, read_at;
    _Atomic int64_t sync_us, pread_us, commit_us;
};

static struct control *control;

[[gnu::constructor]]
static void setup(void)
{
    const char *path = getenv("FAULT_IO_CONTROL"), *directory = getenv("FAULT_IO_CONTROLS");
    char own[4096];
    int fd;

    /* Nodes that share their environment each get a file, named by their process id. */
    if (directory != NULL && strcmp(program_invocation_short_name, "caisson") == 0) {
        snprintf(own, sizeof own, "%s/%d", directory, (int)getpid());
        path = own;
    }
    fd = path == NULL ? -1 : open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && ftruncate(fd, sizeof *control) == 0) {
        void *at = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

        control = at == MAP_FAILED ? NULL : at;
    }
    if (fd >= 0) {
        close(fd);
    }
}

static int fails(void)
{
    int64_t n, at;

    if (control == NULL) {
        return 0;
    }
    n = atomic_fetch_add(&control->io_calls, 1) + 1;
    at = atomic_load(&control->io_at);
    if (at == 0 || !(n == at || (n > at && atomic_load(&control->io_from_then_on)))) {
        return 0;
    }
    errno = (int)atomic_load(&control->io_errno);
    return 1;
}

static int is_file(int fd, int *has_name)
{
    struct stat info;
    int code = errno, is_ours;

    if (control == NULL || fd <= STDERR_FILENO) {
        return 0;
    }
    is_ours = fstat(fd, &info) == 0 && (S_ISREG(info.st_mode) || S_ISDIR(info.st_mode));
    *has_name = is_ours && info.st_nlink > 0;
    errno = code;
    return is_ours;
}

/* The disk's probe has no name. It comes by the clock, so counting it would make the n-th call a
 * matter of chance. */
static int counts(int fd)
{
    int has_name;

    return is_file(fd, &has_name) && (has_name || atomic_load(&control->io_from_then_on));
}

#define NEXT(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

/* A disk that is about to die, or that many share, answers late. A shorter delay also ends the
 * calls that wait already. */
static void wait_for_disk(_Atomic int64_t *late_us)
{
    for (int64_t waited = 0, left; (left = atomic_load(late_us) - waited) > 0; waited += 50000) {
        usleep((useconds_t)(left < 50000 ? left : 50000));
    }
}

/* The catalog is written by the main thread, which is also the control thread. */
static int pwrite_fails(int fd)
{
    int has_name;

    if (is_file(fd, &has_name) && gettid() == getpid()) {
        wait_for_disk(&control->commit_us);
    }
    return counts(fd) && fails();
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    return counts(fd) && fails() ? -1 : NEXT(write)(fd, bytes, size);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return pwrite_fails(fd) ? -1 : NEXT(pwrite)(fd, bytes, size, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset)
{
    return pwrite_fails(fd) ? -1 : NEXT(pwrite64)(fd, bytes, size, offset);
}

ssize_t pwritev(int fd, const struct iovec *parts, int n, off_t offset)
{
    return pwrite_fails(fd) ? -1 : NEXT(pwritev)(fd, parts, n, offset);
}

static int sync_fails(int fd)
{
    int has_name;

    if (is_file(fd, &has_name)) {
        wait_for_disk(&control->sync_us);
    }
    return counts(fd) && fails();
}

int fsync(int fd)
{
    return sync_fails(fd) ? -1 : NEXT(fsync)(fd);
}

int fdatasync(int fd)
{
    return sync_fails(fd) ? -1 : NEXT(fdatasync)(fd);
}

int syncfs(int fd)
{
    return sync_fails(fd) ? -1 : NEXT(syncfs)(fd);
}

int ftruncate(int fd, off_t size)
{
    return counts(fd) && fails() ? -1 : NEXT(ftruncate)(fd, size);
}

int rename(const char *from, const char *to)
{
    return fails() ? -1 : NEXT(rename)(from, to);
}

int renameat(int from_fd, const char *from, int to_fd, const char *to)
{
    return fails() ? -1 : NEXT(renameat)(from_fd, from, to_fd, to);
}

int renameat2(int from_fd, const char *from, int to_fd, const char *to, unsigned flags)
{
    return fails() ? -1 : NEXT(renameat2)(from_fd, from, to_fd, to, flags);
}

int linkat(int from_fd, const char *from, int to_fd, const char *to, int flags)
{
    return fails() ? -1 : NEXT(linkat)(from_fd, from, to_fd, to, flags);
}

int unlink(const char *path)
{
    return fails() ? -1 : NEXT(unlink)(path);
}

int unlinkat(int fd, const char *path, int flags)
{
    return fails() ? -1 : NEXT(unlinkat)(fd, path, flags);
}

int mkdirat(int fd, const char *path, mode_t mode)
{
    return fails() ? -1 : NEXT(mkdirat)(fd, path, mode);
}

int openat(int fd, const char *path, int flags, ...)
{
    mode_t mode = 0;
    va_list arguments;

    if ((flags & O_CREAT) != 0) {
        va_start(arguments, flags);
        mode = va_arg(arguments, mode_t);
        va_end(arguments);
    }
    return fails() ? -1 : NEXT(openat)(fd, path, flags, mode);
}

/* --- reading: EIO, once ----------------------------------------------------------------------- */

static int is_unreadable(int fd)
{
    if (!counts(fd) ||
        atomic_fetch_add(&control->read_calls, 1) + 1 != atomic_load(&control->read_at)) {
        return 0;
    }
    errno = EIO;
    return 1;
}

ssize_t read(int fd, void *out, size_t size)
{
    return is_unreadable(fd) ? -1 : NEXT(read)(fd, out, size);
}

static int pread_fails(int fd)
{
    int has_name;

    if (is_file(fd, &has_name)) {
        wait_for_disk(&control->pread_us);
    }
    return is_unreadable(fd);
}

ssize_t pread(int fd, void *out, size_t size, off_t offset)
{
    return pread_fails(fd) ? -1 : NEXT(pread)(fd, out, size, offset);
}

ssize_t pread64(int fd, void *out, size_t size, off64_t offset)
{
    return pread_fails(fd) ? -1 : NEXT(pread64)(fd, out, size, offset);
}

ssize_t sendfile(int to, int from, off_t *offset, size_t size)
{
    return is_unreadable(from) ? -1 : NEXT(sendfile)(to, from, offset, size);
}

ssize_t sendfile64(int to, int from, off64_t *offset, size_t size)
{
    return is_unreadable(from) ? -1 : NEXT(sendfile64)(to, from, offset, size);
}

/* --- memory ---------------------------------------------------------------------------------- */

extern void *__libc_malloc(size_t size);
extern void *__libc_calloc(size_t n, size_t size);
extern void *__libc_realloc(void *old, size_t size);

static int lacks(void)
{
    if (control == NULL ||
        atomic_fetch_add(&control->memory_calls, 1) + 1 != atomic_load(&control->memory_at)) {
        return 0;
    }
    errno = ENOMEM;
    return 1;
}

void *malloc(size_t size)
{
    return lacks() ? NULL : __libc_malloc(size);
}

void *calloc(size_t n, size_t size)
{
    return lacks() ? NULL : __libc_calloc(n, size);
}

void *realloc(void *old, size_t size)
{
    return lacks() ? NULL : __libc_realloc(old, size);
}
