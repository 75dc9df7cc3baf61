/* Each turn of the thread removes old segments, which frees space, or else prepares the next one:
 *
 *   prepare -> ready_fd -> segment_preparer_take(), which gives it to the log and orders the next
 *
 * On a full disk it tries again each second, or after a removal. Other failures: fail_stop(). */

#include "raft/disk/segment_preparer.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_prepare.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

constexpr unsigned RETRY_NS = 1000000000;

static void remove_file(const char *directory, const char *prefix, uint64_t number)
{
    char path[PATH_MAX], name[SEGMENT_NAME_MAX];

    segment_name(prefix, number, name);
    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path) {
        IMPOSSIBLE("a path that was opened is too long to remove");
    }
    if (unlink(path) != 0 && errno != ENOENT) {
        fail_stop("remove %s: error %d", path, errno);
    }
}

/* Oldest first, each synced before the next, so that a crash never leaves a hole. */
static void remove_segments(const char *directory, uint64_t first, uint64_t end)
{
    struct reason why;
    enum error error;

    for (uint64_t number = first; number < end; number++) {
        FAILPOINT("segment.before_remove");
        remove_file(directory, "segment", number);
        FAILPOINT("segment.after_remove");
        error = durable_sync_directory(directory, &why);
        if (error != OK && error != ERROR_NOT_FOUND) {
            fail_stop("%s", why.text);
        }
    }
}

static void set_low(struct segment_preparer *preparer, bool is_low, const char *why)
{
    bool was_low;

    uv_mutex_lock(&preparer->lock);
    was_low = preparer->is_low;
    preparer->is_low = is_low;
    uv_cond_broadcast(&preparer->changed);
    uv_mutex_unlock(&preparer->lock);
    if (was_low != is_low) {
        if (is_low) {
            LOG_ERROR("the log cannot prepare its next segment: %s; free some space", why);
        } else {
            LOG_INFO("the log's next segment is available again");
        }
        preparer->low_changed(preparer->data);
    }
}

static void prepare(struct segment_preparer *preparer, uint64_t number)
{
    struct reason why;
    int fd;
    enum error error = segment_prepare(preparer->directory, number, preparer->file_size, &fd, &why);

    /* The log thread restores a directory that was deleted. */
    if (error == ERROR_FULL || error == ERROR_NOT_FOUND) {
        set_low(preparer, true, why.text);
        uv_mutex_lock(&preparer->lock);
        if (!preparer->is_stopping && preparer->remove_from == preparer->remove_end) {
            uv_cond_timedwait(&preparer->changed, &preparer->lock, RETRY_NS);
        }
        uv_mutex_unlock(&preparer->lock);
        return;
    }
    if (error != OK) {
        fail_stop("the log's next segment: %s", why.text);
    }
    uv_mutex_lock(&preparer->lock);
    CHECK(preparer->ready_fd < 0 && preparer->want == number);
    preparer->ready_fd = fd;
    uv_mutex_unlock(&preparer->lock);
    set_low(preparer, false, "");
}

static void preparer_main(void *data)
{
    struct segment_preparer *preparer = data;

    uv_mutex_lock(&preparer->lock);
    /* Removals are finished before a stop, because a damaged segment would prevent the start. */
    while (!preparer->is_stopping || preparer->remove_from < preparer->remove_end) {
        uint64_t first = preparer->remove_from, end = preparer->remove_end, want = preparer->want;

        if (first < end) {
            preparer->remove_from = end;
            uv_mutex_unlock(&preparer->lock);
            remove_segments(preparer->directory, first, end);
            uv_mutex_lock(&preparer->lock);
        } else if (preparer->ready_fd < 0) {
            uv_mutex_unlock(&preparer->lock);
            prepare(preparer, want);
            uv_mutex_lock(&preparer->lock);
        } else {
            uv_cond_wait(&preparer->changed, &preparer->lock);
        }
    }
    uv_mutex_unlock(&preparer->lock);
}

void segment_preparer_start(struct segment_preparer *preparer, const char *directory,
                            uint64_t file_size, uint64_t first, void (*low_changed)(void *data),
                            void *data)
{
    PRE(low_changed != NULL);
    *preparer = (struct segment_preparer){.directory = directory,
                                          .file_size = file_size,
                                          .want = first,
                                          .ready_fd = -1,
                                          .low_changed = low_changed,
                                          .data = data};
    CHECK(uv_mutex_init(&preparer->lock) == 0);
    CHECK(uv_cond_init(&preparer->changed) == 0);
    CHECK(uv_thread_create(&preparer->thread, preparer_main, preparer) == 0);
}

enum error segment_preparer_take(struct segment_preparer *preparer, uint64_t number, int *fd)
{
    enum error error = OK;
    bool was_low = false;

    uv_mutex_lock(&preparer->lock);
    PRE(number == preparer->want);
    while (preparer->ready_fd < 0 && !(preparer->is_low && (preparer->is_given_up || was_low))) {
        was_low = preparer->is_low;
        if (preparer->is_low && !preparer->is_missed) {
            preparer->is_missed = true;
            LOG_ERROR(
                "the log and the disk are full: this node accepts no entries until there is space");
        }
        uv_cond_wait(&preparer->changed, &preparer->lock);
    }
    *fd = preparer->ready_fd;
    if (preparer->ready_fd < 0) {
        error = preparer->is_given_up ? ERROR_FULL : ERROR_BUSY;
    } else {
        preparer->is_missed = false;
        preparer->ready_fd = -1;
        preparer->want++;
        uv_cond_broadcast(&preparer->changed);
    }
    uv_mutex_unlock(&preparer->lock);
    return error;
}

void segment_preparer_remove(struct segment_preparer *preparer, uint64_t first, uint64_t end)
{
    PRE(first < end);
    uv_mutex_lock(&preparer->lock);
    if (preparer->remove_from == preparer->remove_end) {
        preparer->remove_from = first;
    }
    CHECK(end > preparer->remove_end);
    preparer->remove_end = end;
    uv_cond_broadcast(&preparer->changed);
    uv_mutex_unlock(&preparer->lock);
}

void segment_preparer_give_up(struct segment_preparer *preparer)
{
    uv_mutex_lock(&preparer->lock);
    preparer->is_given_up = true;
    uv_cond_broadcast(&preparer->changed);
    uv_mutex_unlock(&preparer->lock);
}

bool segment_preparer_is_low(struct segment_preparer *preparer)
{
    bool is_low;

    uv_mutex_lock(&preparer->lock);
    is_low = preparer->is_low;
    uv_mutex_unlock(&preparer->lock);
    return is_low;
}

void segment_preparer_stop(struct segment_preparer *preparer)
{
    uv_mutex_lock(&preparer->lock);
    preparer->is_stopping = true;
    uv_cond_broadcast(&preparer->changed);
    uv_mutex_unlock(&preparer->lock);
    uv_thread_join(&preparer->thread);
    if (preparer->ready_fd >= 0) {
        close(preparer->ready_fd);
        remove_file(preparer->directory, "spare", preparer->want);
    }
    uv_cond_destroy(&preparer->changed);
    uv_mutex_destroy(&preparer->lock);
}
