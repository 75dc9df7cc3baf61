#include "node/core/traffic/access_log.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/traffic/system_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

constexpr uint64_t END_NS = 2 * 1000 * 1000 * 1000; /* How long closing waits for the last lines. */

enum place_kind { PLACE_NONE, PLACE_FILE, PLACE_SYSLOG };

struct place {
    enum place_kind kind;
    int fd; /* Set for PLACE_FILE. */
};

struct access_log {
    uv_mutex_t lock;
    uv_cond_t change;
    uv_thread_t thread;
    bool has_thread; /* Used only by the caller of access_log_use(). */
    atomic_bool is_on;
    _Atomic uint64_t lost;
    /* Protected by the lock. */
    struct buffer waiting;
    struct place next;
    bool has_next, is_ending, is_over;
    /* Used only by the thread. */
    struct place place;
    bool is_failing; /* Reported once, until a line is written again. */
};

/* --- the thread ------------------------------------------------------------------------------- */

static void place_close(struct place *place)
{
    if (place->kind == PLACE_FILE) {
        close(place->fd);
    }
    place->kind = PLACE_NONE;
}

static uint64_t count_lines(struct bytes text)
{
    uint64_t n = 0;

    for (size_t i = 0; i < text.size; i++) {
        n += text.data[i] == '\n';
    }
    return n;
}

/* A full disk may accept only part of a line: remove it, so that the next line starts correctly. */
static void cut_torn_line(int fd, struct bytes written)
{
    size_t torn = 0;
    struct stat status;

    while (torn < written.size && written.data[written.size - 1 - torn] != '\n') {
        torn++;
    }
    if (torn > 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode) &&
        status.st_size >= (off_t)torn && ftruncate(fd, status.st_size - (off_t)torn) != 0) {
        LOG_DEBUG("access_log: an incomplete line remains in the file");
    }
}

static void write_file(struct access_log *log, struct bytes text)
{
    size_t done = 0;

    while (done < text.size) {
        ssize_t n = write(log->place.fd, text.data + done, text.size - done);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            if (!log->is_failing) {
                LOG_ERROR("access_log: %s: lines are lost", strerror(errno));
            }
            log->is_failing = true;
            cut_torn_line(log->place.fd, bytes_slice(text, 0, done));
            atomic_fetch_add(&log->lost, count_lines(bytes_slice(text, done, text.size)));
            return;
        }
        done += (size_t)n;
    }
    log->is_failing = false;
}

/* Wait for lines, another place or the end. False: everything was written, and the thread ends. */
static bool take(struct access_log *log, struct buffer *lines)
{
    struct place last = {PLACE_NONE, -1};
    bool is_over;

    uv_mutex_lock(&log->lock);
    while (log->waiting.size == 0 && !log->has_next && !log->is_ending) {
        uv_cond_wait(&log->change, &log->lock);
    }
    is_over = log->waiting.size == 0 && !log->has_next;
    *lines = log->waiting;
    buffer_init(&log->waiting, ACCESS_LOG_WAITING);
    if (log->has_next) {
        last = log->place;
        log->place = log->next;
        log->has_next = false;
    }
    uv_mutex_unlock(&log->lock);
    place_close(&last); /* May take long, so release the lock first, which requests need. */
    return !is_over;
}

static void run(void *data)
{
    struct access_log *log = data;
    struct buffer lines;

    while (take(log, &lines)) {
        if (log->place.kind == PLACE_FILE) {
            write_file(log, buffer_view(&lines));
        } else if (log->place.kind == PLACE_SYSLOG) {
            system_log_write(buffer_view(&lines));
        }
        buffer_release(&lines);
    }
    buffer_release(&lines);
    place_close(&log->place);
    uv_mutex_lock(&log->lock);
    log->is_over = true;
    uv_cond_broadcast(&log->change);
    uv_mutex_unlock(&log->lock);
}

/* --- interface -------------------------------------------------------------------------------- */

struct access_log *access_log_open(void)
{
    struct access_log *log = memory_zero(sizeof *log);

    CHECK(uv_mutex_init(&log->lock) == 0);
    CHECK(uv_cond_init(&log->change) == 0);
    buffer_init(&log->waiting, ACCESS_LOG_WAITING);
    return log;
}

/* False: the thread is still blocked, by a pipe without a reader or a hanging disk. */
static bool end_thread(struct access_log *log)
{
    uint64_t until = uv_hrtime() + END_NS, now = uv_hrtime();
    bool is_over;

    uv_mutex_lock(&log->lock);
    log->is_ending = true;
    uv_cond_broadcast(&log->change);
    while (!log->is_over && now < until) {
        (void)uv_cond_timedwait(&log->change, &log->lock, until - now);
        now = uv_hrtime();
    }
    is_over = log->is_over;
    uv_mutex_unlock(&log->lock);
    if (is_over) {
        CHECK(uv_thread_join(&log->thread) == 0);
    }
    return is_over;
}

void access_log_close(struct access_log *log)
{
    if (log->has_thread && !end_thread(log)) {
        LOG_WARN("access_log: its last lines cannot be written");
        return; /* The thread owns the log until the process ends. */
    }
    buffer_release(&log->waiting);
    uv_cond_destroy(&log->change);
    uv_mutex_destroy(&log->lock);
    free(log);
}

/* Programs that forward logs run in the file's group. */
static enum error open_file(const char *path, struct place *out, struct reason *why)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC | O_NOCTTY, 0640);
    bool is_new = fd >= 0;

    if (!is_new && errno == EEXIST) {
        fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOCTTY);
    }
    if (fd < 0) {
        return fail_errno(why, errno, "access_log: %s", path);
    }
    /* The umask may have removed the group's right to read. */
    if (is_new && fchmod(fd, 0640) != 0) {
        LOG_WARN("access_log: %s: %s", path, strerror(errno));
    }
    *out = (struct place){PLACE_FILE, fd};
    return OK;
}

static enum error open_place(const char *place, struct place *out, struct reason *why)
{
    int fd;

    *out = (struct place){PLACE_NONE, -1};
    if (place[0] == '\0') {
        return OK;
    }
    if (strcmp(place, "syslog") == 0) {
        system_log_open();
        out->kind = PLACE_SYSLOG;
        return OK;
    }
    if (strcmp(place, "-") != 0) {
        return open_file(place, out, why);
    }
    fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
    if (fd < 0) {
        return fail_errno(why, errno, "access_log: standard output");
    }
    *out = (struct place){PLACE_FILE, fd};
    return OK;
}

enum error access_log_use(struct access_log *log, const char *place, struct reason *why)
{
    struct place next;
    enum error error = open_place(place, &next, why);

    if (error != OK || (next.kind == PLACE_NONE && !log->has_thread)) {
        return error;
    }
    uv_mutex_lock(&log->lock);
    if (log->has_next) { /* The thread has not taken the previous place yet. */
        place_close(&log->next);
    }
    log->next = next;
    log->has_next = true;
    uv_cond_broadcast(&log->change);
    uv_mutex_unlock(&log->lock);
    atomic_store(&log->is_on, next.kind != PLACE_NONE);
    if (!log->has_thread) {
        log->has_thread = true;
        CHECK(uv_thread_create(&log->thread, run, log) == 0);
    }
    return OK;
}

enum error access_log_check(const char *place, struct reason *why)
{
    const char *slash = strrchr(place, '/');
    char *directory;
    bool is_writable;

    if (place[0] == '\0' || strcmp(place, "-") == 0 || strcmp(place, "syslog") == 0 ||
        access(place, W_OK) == 0) {
        return OK;
    }
    if (errno != ENOENT) {
        return fail_errno(why, errno, "access_log: %s", place);
    }
    directory = slash == NULL ? memory_string(".")
                              : bytes_to_string(bytes_of(place, (size_t)(slash - place) + 1));
    is_writable = access(directory, W_OK | X_OK) == 0;
    if (!is_writable) {
        (void)fail_errno(why, errno, "access_log: %s", directory);
    }
    free(directory);
    return is_writable ? OK : ERROR_INVALID;
}

bool access_log_is_on(const struct access_log *log)
{
    return atomic_load_explicit(&log->is_on, memory_order_relaxed);
}

void access_log_write(struct access_log *log, struct bytes line)
{
    bool has_room;

    if (!access_log_is_on(log)) {
        return;
    }
    uv_mutex_lock(&log->lock);
    has_room = log->waiting.size + line.size <= ACCESS_LOG_WAITING;
    if (has_room) {
        buffer_append(&log->waiting, line);
        uv_cond_broadcast(&log->change);
    }
    uv_mutex_unlock(&log->lock);
    if (!has_room) {
        atomic_fetch_add(&log->lost, 1);
    }
}

uint64_t access_log_lost(const struct access_log *log)
{
    return atomic_load(&log->lost);
}
