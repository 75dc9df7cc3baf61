#include "base/disk_watch.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

constexpr int BLOCK_SIZE = 4096;

struct target {
    char *directory;
    bool is_written; /* It is the first on its file system. */
    int fd;          /* -1: not open yet. */
};

struct disk_watch {
    uv_thread_t thread;
    uv_mutex_t lock; /* Never held during a call to the disk. */
    uv_cond_t wake;
    /* Under the lock. Of the last two probes, the newer one is first. */
    uint64_t began_ms; /* When the running probe began; 0: none is running. */
    uint64_t took_ms[2];
    int failures[2];
    const char *failed_directory;
    bool is_closing;
    /* Only for the thread. */
    struct target targets[DISK_WATCH_DIRECTORIES];
    size_t n_targets;
};

/* --- one probe; functions return 0 or an errno ------------------------------------------------ */

/* Not every file system has O_TMPFILE. If the process dies before the unlink, the next start uses
 * the file again. */
static int target_open(struct target *target)
{
    char path[PATH_MAX];

    if (snprintf(path, sizeof path, "%s/.probe", target->directory) >= (int)sizeof path) {
        return ENAMETOOLONG;
    }
    target->fd = open(target->directory, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    if (target->fd >= 0) {
        return 0;
    }
    target->fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    return target->fd >= 0 && unlink(path) == 0 ? 0 : errno;
}

static int failure_of(ssize_t transferred)
{
    return transferred == BLOCK_SIZE ? 0 : transferred < 0 ? errno : EIO;
}

static int write_and_read(int fd, uint64_t mark)
{
    uint8_t written[BLOCK_SIZE] = {}, found[BLOCK_SIZE];
    int failure;

    memcpy(written, &mark, sizeof mark);
    failure = failure_of(pwrite(fd, written, sizeof written, 0));
    if (failure != 0) {
        return failure;
    }
    if (fdatasync(fd) != 0) {
        return errno;
    }
    /* The block is clean now, so this makes the read go to the disk. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    failure = failure_of(pread(fd, found, sizeof found, 0));
    return failure == 0 && memcmp(written, found, sizeof found) != 0 ? EIO : failure;
}

static int probe(struct target *target, uint64_t mark)
{
    int failure = 0;

    /* An open file stays writable when its directory is deleted or loses its permissions. */
    if (access(target->directory, W_OK | X_OK) != 0) {
        return errno;
    }
    if (target->is_written) {
        failure = target->fd < 0 ? target_open(target) : 0;
        failure = failure != 0 ? failure : write_and_read(target->fd, mark);
    }
    /* A lack of space or of descriptors is reported elsewhere, and is no fault of the disk. */
    return failure == ENOSPC || failure == EDQUOT || failure == EMFILE || failure == ENFILE
               ? 0
               : failure;
}

static int probe_all(struct disk_watch *watch, uint64_t mark, const char **failed_directory)
{
    for (size_t i = 0; i < watch->n_targets; i++) {
        int failure = probe(&watch->targets[i], mark);

        if (failure != 0) {
            *failed_directory = watch->targets[i].directory;
            return failure;
        }
    }
    return 0;
}

/* --- the thread ------------------------------------------------------------------------------- */

static void watch_main(void *data)
{
    struct disk_watch *watch = data;

    uv_mutex_lock(&watch->lock);
    while (!watch->is_closing) {
        uint64_t began_ms = clock_monotonic_ms();
        const char *failed_directory = NULL;
        int failure;

        watch->began_ms = began_ms;
        uv_mutex_unlock(&watch->lock);
        failure = probe_all(watch, began_ms, &failed_directory);
        uv_mutex_lock(&watch->lock);
        watch->began_ms = 0;
        watch->took_ms[1] = watch->took_ms[0];
        watch->took_ms[0] = clock_monotonic_ms() - began_ms;
        watch->failures[1] = watch->failures[0];
        watch->failures[0] = failure;
        watch->failed_directory = failed_directory;
        if (!watch->is_closing) {
            (void)uv_cond_timedwait(&watch->wake, &watch->lock, (uint64_t)DISK_WATCH_MS * 1000000);
        }
    }
    uv_mutex_unlock(&watch->lock);
}

/* --- interface -------------------------------------------------------------------------------- */

static bool share_file_system(const char *one, const char *other)
{
    struct stat a, b;

    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev;
}

static void add_target(struct disk_watch *watch, const char *root, const char *name)
{
    struct target target = {.is_written = true, .fd = -1};
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", root, name);
    if (watch->n_targets > 0 && access(path, F_OK) != 0) {
        return;
    }
    for (size_t i = 0; i < watch->n_targets; i++) {
        target.is_written &= !share_file_system(watch->targets[i].directory, path);
    }
    target.directory = memory_string(path);
    watch->targets[watch->n_targets++] = target;
}

struct disk_watch *disk_watch_open(const char *root, const char *const *names, size_t n)
{
    struct disk_watch *watch = memory_zero(sizeof *watch);

    PRE(n > 0 && n <= DISK_WATCH_DIRECTORIES);
    for (size_t i = 0; i < n; i++) {
        add_target(watch, root, names[i]);
    }
    watch->began_ms = clock_monotonic_ms();
    CHECK(uv_mutex_init(&watch->lock) == 0);
    CHECK(uv_cond_init(&watch->wake) == 0);
    CHECK(uv_thread_create(&watch->thread, watch_main, watch) == 0);
    return watch;
}

struct disk_state disk_watch_look(struct disk_watch *watch)
{
    struct disk_state state;
    uint64_t age_ms;

    uv_mutex_lock(&watch->lock);
    age_ms = watch->began_ms != 0 ? clock_monotonic_ms() - watch->began_ms : 0;
    state.wait_ms = watch->took_ms[0] < watch->took_ms[1] ? watch->took_ms[0] : watch->took_ms[1];
    state.failure = watch->failures[1] != 0 ? watch->failures[0] : 0;
    state.directory = watch->failed_directory;
    uv_mutex_unlock(&watch->lock);
    state.wait_ms = age_ms > state.wait_ms ? age_ms : state.wait_ms;
    return state;
}

void disk_watch_close(struct disk_watch *watch)
{
    uv_mutex_lock(&watch->lock);
    watch->is_closing = true;
    uv_cond_signal(&watch->wake);
    uv_mutex_unlock(&watch->lock);
    CHECK(uv_thread_join(&watch->thread) == 0);
    for (size_t i = 0; i < watch->n_targets; i++) {
        if (watch->targets[i].fd >= 0) {
            close(watch->targets[i].fd);
        }
        free(watch->targets[i].directory);
    }
    uv_cond_destroy(&watch->wake);
    uv_mutex_destroy(&watch->lock);
    free(watch);
}
