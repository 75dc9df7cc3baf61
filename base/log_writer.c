/* Nothing is allocated under the lock, because a failed allocation is logged. The threads are
 * POSIX's, because the credential provider links the log, but not libuv. */

#include "base/log_writer.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

constexpr unsigned FLUSH_MS = 1000;

struct line {
    struct line *next;
    size_t size;
    uint8_t text[];
};

static struct {
    atomic_bool is_running;
    _Atomic uint64_t n_lost;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t queued, written;
    /* Under the lock. */
    struct line *first, **end;
    size_t size;
    uint64_t n_queued, n_written; /* Lines since the start. */
    uint64_t n_dropped;           /* Since the log last said so. */
    bool is_stalled, is_stopping;
} writer;

static thread_local bool is_writer;

static void write_line(struct bytes line)
{
    while (line.size > 0) {
        ssize_t n = write(STDERR_FILENO, line.data, line.size);

        if (n > 0) {
            line = bytes_slice(line, (size_t)n, line.size);
        } else if (n < 0 && errno == EAGAIN && is_writer) { /* The parent made it non-blocking. */
            (void)poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else if (n == 0 || errno != EINTR) {
            atomic_fetch_add(&writer.n_lost, 1);
            return;
        }
    }
}

/* --- the thread; these are called with the lock, and release it while they write -------------- */

static void write_first(void)
{
    struct line *line = writer.first;

    writer.first = line->next;
    writer.end = writer.first != NULL ? writer.end : &writer.first;
    writer.size -= line->size;
    pthread_mutex_unlock(&writer.lock);
    write_line(bytes_of(line->text, line->size));
    free(line);
    pthread_mutex_lock(&writer.lock);
    writer.n_written++;
    pthread_cond_broadcast(&writer.written);
}

static void write_gap(void)
{
    uint64_t n = writer.n_dropped;

    writer.n_dropped = 0;
    pthread_mutex_unlock(&writer.lock);
    LOG_WARN("%" PRIu64 " lines of this log were dropped, because nothing read standard error", n);
    pthread_mutex_lock(&writer.lock);
}

static void *writer_main(void *)
{
    is_writer = true;
    pthread_mutex_lock(&writer.lock);
    while (writer.first != NULL || writer.n_dropped > 0 || !writer.is_stopping) {
        if (writer.first != NULL) {
            write_first();
        } else if (writer.n_dropped > 0) {
            write_gap();
        } else {
            writer.is_stalled = false;
            pthread_cond_wait(&writer.queued, &writer.lock);
        }
    }
    pthread_mutex_unlock(&writer.lock);
    return NULL;
}

/* --- the callers ------------------------------------------------------------------------------ */

/* With the lock. Returns whether all lines that are queued now were written in time. */
static bool wait_for_lines(uint64_t most_ms)
{
    uint64_t goal = writer.n_queued, end_ns = clock_monotonic_ns() + most_ms * 1000000;
    const struct timespec end = {(time_t)(end_ns / 1000000000), (long)(end_ns % 1000000000)};
    int failure = 0;

    while (writer.n_written < goal && failure == 0) {
        failure = pthread_cond_clockwait(&writer.written, &writer.lock, CLOCK_MONOTONIC, &end);
    }
    return writer.n_written >= goal;
}

void log_writer_put(struct bytes line)
{
    struct line *copy;

    if (is_writer || !atomic_load(&writer.is_running)) {
        write_line(line);
        return;
    }
    copy = memory_alloc(sizeof *copy + line.size);
    pthread_mutex_lock(&writer.lock);
    if (writer.size + line.size > LOG_WRITER_QUEUE_MAX) {
        free(copy);
        writer.n_dropped++;
        atomic_fetch_add(&writer.n_lost, 1);
    } else {
        *copy = (struct line){.size = line.size};
        memcpy(copy->text, line.data, line.size);
        *writer.end = copy;
        writer.end = &copy->next;
        writer.size += line.size;
        writer.n_queued++;
    }
    pthread_cond_signal(&writer.queued);
    if (!writer.is_stalled && !wait_for_lines(LOG_WRITER_PATIENCE_MS)) {
        writer.is_stalled = true;
    }
    pthread_mutex_unlock(&writer.lock);
}

void log_writer_flush(void)
{
    if (!is_writer && atomic_load(&writer.is_running)) {
        pthread_mutex_lock(&writer.lock);
        (void)wait_for_lines(FLUSH_MS);
        pthread_mutex_unlock(&writer.lock);
    }
}

uint64_t log_writer_lost(void)
{
    return atomic_load(&writer.n_lost);
}

void log_writer_start(void)
{
    PRE(writer.end == NULL);
    writer.end = &writer.first;
    CHECK(pthread_mutex_init(&writer.lock, NULL) == 0);
    CHECK(pthread_cond_init(&writer.queued, NULL) == 0);
    CHECK(pthread_cond_init(&writer.written, NULL) == 0);
    CHECK(pthread_create(&writer.thread, NULL, writer_main, NULL) == 0);
    atomic_store(&writer.is_running, true);
}

void log_writer_stop(void)
{
    bool is_done;

    if (!atomic_load(&writer.is_running)) {
        return;
    }
    pthread_mutex_lock(&writer.lock);
    is_done = wait_for_lines(FLUSH_MS) && !writer.is_stalled;
    writer.is_stopping = is_done;
    pthread_cond_signal(&writer.queued);
    pthread_mutex_unlock(&writer.lock);
    if (is_done) {
        atomic_store(&writer.is_running, false);
        CHECK(pthread_join(writer.thread, NULL) == 0);
    }
}
