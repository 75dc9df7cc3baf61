/* A request on its way to the disk and back:
 *
 *   log_thread_queue -> queue -> taken -> batch, written -> sync -> finished -> cb, on the loop
 *
 * No request fails. On a full disk the thread waits for its next segment; a failed write or sync,
 * or a stop during that wait, ends the process (fail_stop). The log owns the request until cb, and
 * its entries must not change. */

#include "raft/disk/log_thread.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/list.h"
#include "base/log.h"
#include "base/lost_files.h"
#include "base/mailbox.h"
#include "base/random.h"
#include "raft/disk/log_load.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_prepare.h"
#include "raft/disk/segment_preparer.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/sync_times.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The space for the seal at the end of each segment. */
constexpr unsigned SEAL_SIZE = BATCH_HEADER_SIZE + RECORD_HEADER_SIZE;
constexpr unsigned RETRY_NS = 1000000000;

/* --- the loop's side ------------------------------------------------------------------------- */

static void report_low(struct log_thread *log)
{
    bool is_low = segment_preparer_is_low(&log->preparer);

    if (is_low != log->said_low) {
        log->said_low = is_low;
        if (log->low_space != NULL) {
            log->low_space(log->data, is_low);
        }
    }
}

static void deliver(struct log_thread *log)
{
    struct list finished;

    uv_mutex_lock(&log->lock);
    log->has_events = false;
    list_move(&log->finished, &finished);
    uv_mutex_unlock(&log->lock);
    LIST_FOR_EACH (item, &finished) {
        struct log_request *request = container_of(item, struct log_request, link);

        list_remove(item);
        request->cb(request);
    }
}

static void events_cb(struct task *task)
{
    struct log_thread *log = container_of(task, struct log_thread, events);

    deliver(log);
    report_low(log);
}

/* Wake the loop from another thread: one message covers all news until the loop reads it. */
static void wake_loop(struct log_thread *log)
{
    bool is_told;

    uv_mutex_lock(&log->lock);
    is_told = log->has_events;
    log->has_events = true;
    uv_mutex_unlock(&log->lock);
    if (!is_told) {
        mailbox_post(&log->mailbox, &log->events);
    }
}

static void low_changed(void *data)
{
    wake_loop(data);
}

void log_thread_queue(struct log_thread *log, struct log_request *request)
{
    PRE(request->cb != NULL);
    ERGO(request->kind == LOG_APPEND, request->n > 0);
    request->done = 0;
    uv_mutex_lock(&log->lock);
    PRE(!log->is_stopping);
    list_append(request->kind == LOG_VOTE ? &log->votes : &log->queue, &request->link);
    uv_mutex_unlock(&log->lock);
    uv_cond_signal(&log->wake); /* After the unlock, or the thread would wake up only to wait. */
}

void log_thread_check(struct log_thread *log, const struct log_base *base)
{
    uv_mutex_lock(&log->lock);
    log->base = *base;
    log->wants_check = true;
    uv_mutex_unlock(&log->lock);
    uv_cond_signal(&log->wake);
}

struct log_losses log_thread_losses(struct log_thread *log)
{
    struct log_losses losses;

    uv_mutex_lock(&log->lock);
    losses = log->losses;
    uv_mutex_unlock(&log->lock);
    return losses;
}

void log_thread_times(struct log_thread *log, struct sync_times *out)
{
    uv_mutex_lock(&log->lock);
    *out = log->times;
    uv_mutex_unlock(&log->lock);
}

uint64_t log_thread_bytes(struct log_thread *log)
{
    uint64_t bytes;

    uv_mutex_lock(&log->lock);
    bytes = log->log_bytes;
    uv_mutex_unlock(&log->lock);
    return bytes;
}

bool log_thread_is_low(struct log_thread *log)
{
    return segment_preparer_is_low(&log->preparer);
}

uint64_t log_thread_wait_ms(struct log_thread *log)
{
    uint64_t wait_ms;

    uv_mutex_lock(&log->lock);
    wait_ms = log->busy_ms != 0 ? clock_monotonic_ms() - log->busy_ms : 0;
    uv_mutex_unlock(&log->lock);
    return log_thread_is_low(log) ? 0 : wait_ms;
}

/* --- the thread's side ----------------------------------------------------------------------- */

static void count_bytes(struct log_thread *log)
{
    uint64_t bytes = log->segment.file_size; /* The spare. */

    for (size_t i = 0; i < log->segments.n; i++) {
        bytes += log->segments.items[i].size;
    }
    uv_mutex_lock(&log->lock);
    log->log_bytes = bytes;
    uv_mutex_unlock(&log->lock);
}

/* Give durable requests back to the loop. Wakes it only if there are any, because each wake-up
 * costs a turn. */
static void give_back(struct log_thread *log)
{
    if (list_is_empty(&log->written)) {
        return;
    }
    uv_mutex_lock(&log->lock);
    LIST_FOR_EACH (item, &log->written) {
        list_remove(item);
        list_append(&log->finished, item);
    }
    uv_mutex_unlock(&log->lock);
    wake_loop(log);
}

/* Write and sync the batch, then give back the requests that are complete with it. */
static void commit_batch(struct log_thread *log)
{
    struct reason why;
    uint64_t began, took;

    if (batch_is_empty(&log->batch)) {
        return;
    }
    batch_close(&log->batch, &log->position);
    FAILPOINT("log.before_write");
    if (batch_write(&log->batch, log->fd, &log->segment, &why) != OK) {
        fail_stop("segment %llu of the log: %s", (unsigned long long)log->segment.number, why.text);
    }
    FAILPOINT("log.before_sync");
    began = clock_monotonic_ns();
    if (FAILPOINT_FAILS("log.sync") || fdatasync(log->fd) != 0) {
        fail_stop("sync of segment %llu of the log failed: %s",
                  (unsigned long long)log->segment.number, strerror(errno));
    }
    took = clock_monotonic_ns() - began;
    FAILPOINT("log.after_sync");
    uv_mutex_lock(&log->lock);
    sync_times_add(&log->times, took);
    log->busy_ms = clock_monotonic_ms();
    uv_mutex_unlock(&log->lock);
    give_back(log);
}

/* If several votes are waiting, the last one replaces the others. */
static void store_votes(struct log_thread *log)
{
    const struct log_request *last;
    struct list votes;

    uv_mutex_lock(&log->lock);
    list_move(&log->votes, &votes);
    log->busy_ms = clock_monotonic_ms();
    uv_mutex_unlock(&log->lock);
    if (list_is_empty(&votes)) {
        return;
    }
    last = container_of(votes.previous, struct log_request, link);
    vote_file_set(log->vote, last->term, last->vote);
    uv_mutex_lock(&log->lock);
    LIST_FOR_EACH (item, &votes) {
        list_remove(item);
        list_append(&log->finished, item);
    }
    log->busy_ms = clock_monotonic_ms();
    uv_mutex_unlock(&log->lock);
    wake_loop(log);
}

/* Begin a batch in the rest of the segment. False: no room even for a small one. */
static bool begin_batch(struct log_thread *log)
{
    uint64_t rest = log->segment.file_size - log->position.offset;
    uint64_t limit = segment_batch_max(&log->segment);

    CHECK(rest >= SEAL_SIZE);
    if (limit > rest - SEAL_SIZE) {
        limit = rest - SEAL_SIZE;
    }
    batch_start(&log->batch, &log->segment, &log->position, (size_t)limit);
    return limit >= SEAL_SIZE;
}

static void switch_segment(struct log_thread *log, int fd, const struct segment_header *next)
{
    log->segments.items[log->segments.n - 1].end_index = log->position.next_index;
    close(log->fd);
    log->fd = fd;
    log->segment = *next;
    log->position = next->start;
    segment_list_add(&log->segments,
                     (struct segment_entry){.number = next->number, .size = next->file_size});
    count_bytes(log);
    LOG_DEBUG("the log continues in segment %llu at index %llu", (unsigned long long)next->number,
              (unsigned long long)next->start.next_index);
}

/* Remove the oldest segments, as long as their live entries are all below index. */
static void trim(struct log_thread *log, uint64_t index)
{
    struct segment_list *list = &log->segments;
    uint64_t first = list->items[0].number;
    size_t n = 0;

    while (n + 1 < list->n && list->items[n].end_index <= index) {
        n++;
    }
    if (n > 0) {
        memmove(list->items, list->items + n, (list->n - n) * sizeof *list->items);
        list->n -= n;
        segment_preparer_remove(&log->preparer, first, first + n);
        count_bytes(log);
    }
}

/* Find the furthest trim of written entries before any truncation or restart. False: one of these
 * ended the search. */
static bool find_trim(const struct log_thread *log, struct list *requests, uint64_t *index)
{
    LIST_FOR_EACH (item, requests) {
        const struct log_request *request = container_of(item, struct log_request, link);

        if (request->kind == LOG_TRUNCATE || request->kind == LOG_RESTART) {
            return false;
        }
        if (request->kind == LOG_TRIM && request->index > *index &&
            request->index <= log->position.next_index) {
            *index = request->index;
        }
    }
    return true;
}

/* On a full disk, the trim that would free space may wait behind the appends that need the space:
 * do it now. The batch is empty here, and the request finds nothing left to do when its turn
 * comes. */
static void trim_early(struct log_thread *log)
{
    uint64_t index = 0;

    if (!log->is_cutting && find_trim(log, &log->taken, &index)) {
        uv_mutex_lock(&log->lock);
        (void)find_trim(log, &log->queue, &index);
        uv_mutex_unlock(&log->lock);
    }
    if (index > 0) {
        trim(log, index);
    }
}

static void unblock(struct log_thread *log)
{
    uv_mutex_lock(&log->lock);
    log->losses.is_blocked = false;
    uv_mutex_unlock(&log->lock);
}

/* Waits before another attempt to replace lost files. False: the log is stopping. */
static bool block(struct log_thread *log, const struct reason *why)
{
    uint64_t until_ns = clock_monotonic_ns() + RETRY_NS, now_ns;
    bool was_blocked, is_stopping;

    uv_mutex_lock(&log->lock);
    was_blocked = log->losses.is_blocked;
    log->losses.is_blocked = true;
    uv_mutex_unlock(&log->lock);
    if (!was_blocked) {
        LOG_ERROR("this node stores no changes, because it cannot replace lost files of its log: "
                  "%s. It keeps trying. Do not stop it before you have checked the other nodes "
                  "with `caisson status`: it may have the last copy of the metadata",
                  why->text);
    }
    uv_mutex_lock(&log->lock);
    while (!log->is_stopping && (now_ns = clock_monotonic_ns()) < until_ns) {
        (void)uv_cond_timedwait(&log->wake, &log->lock, until_ns - now_ns);
    }
    is_stopping = log->is_stopping;
    uv_mutex_unlock(&log->lock);
    return !is_stopping;
}

/* Gives the prepared file its name as a segment. If somebody has deleted it, another one is
 * prepared here, because the preparer is already busy with the next. False: the log is stopping. */
static bool activate(struct log_thread *log, const struct segment_header *next, int *fd)
{
    struct reason why;
    enum error error;

    while ((error = segment_activate(log->directory, *fd, next, &why)) == ERROR_NOT_FOUND) {
        close(*fd);
        while (lost_directory_restore(log->directory, log->device, &why) != OK ||
               segment_prepare(log->directory, next->number, next->file_size, fd, &why) != OK) {
            if (!block(log, &why)) {
                return false;
            }
        }
        unblock(log);
    }
    if (error != OK) {
        fail_stop("the log's next segment: %s", why.text);
    }
    return true;
}

/* Continue in the next segment. Its header is durable under its final name before this one is
 * sealed, and it gets no batch before the seal is durable. The header contains the chain value
 * after the seal. False: the log began to stop while it waited for that segment. */
static bool try_roll(struct log_thread *log)
{
    struct segment_header next = log->segment;
    struct log_position after = log->position;
    enum error error;
    int fd;

    next.number++;
    next.nonce = random_u64();
    while ((error = segment_preparer_take(&log->preparer, next.number, &fd)) == ERROR_BUSY) {
        /* The preparer waits for a deleted directory as it does for space. */
        (void)!lost_directory_restore(log->directory, log->device, NULL);
        trim_early(log);
        store_votes(log);
    }
    if (error != OK) {
        return false;
    }
    batch_start(&log->batch, &log->segment, &log->position, SEAL_SIZE);
    CHECK(batch_add(&log->batch, RECORD_SEAL, log->position.next_index, 0, BYTES_NONE));
    batch_close(&log->batch, &after);
    next.start = after;
    next.start.offset = segment_body_offset(&next);
    if (!activate(log, &next, &fd)) {
        return false;
    }
    FAILPOINT("log.before_seal");
    commit_batch(log);
    FAILPOINT("log.after_seal");
    CHECK(log->position.chain == next.start.chain);
    switch_segment(log, fd, &next);
    return true;
}

static void roll(struct log_thread *log)
{
    if (!try_roll(log)) {
        fail_stop("the log is full and there is no space for its next segment of %llu bytes in %s",
                  (unsigned long long)log->segment.file_size, log->directory);
    }
}

static void begin_or_roll(struct log_thread *log)
{
    if (!begin_batch(log)) {
        roll(log);
        CHECK(begin_batch(log));
    }
}

/* Make room for one more record by ending the batch or, if that is empty, the segment. */
static void make_room(struct log_thread *log)
{
    if (batch_is_empty(&log->batch)) {
        roll(log);
    } else {
        commit_batch(log);
    }
    begin_or_roll(log);
}

static void add_record(struct log_thread *log, uint16_t type, uint64_t index, uint64_t term,
                       struct bytes data)
{
    CHECK(record_size(data.size) + BATCH_HEADER_SIZE <= segment_batch_max(&log->segment));
    while (!batch_add(&log->batch, type, index, term, data)) {
        make_room(log);
    }
}

static void add_entries(struct log_thread *log, struct log_request *request)
{
    CHECK(request->index == log->position.next_index);
    for (; request->done < request->n; request->done++) {
        const struct raft_entry *entry = &request->entries[request->done];

        add_record(log, entry->type, log->position.next_index, entry->term,
                   bytes_of(entry->buf.base, entry->buf.len));
        log->position.next_index++;
    }
}

static void process(struct log_thread *log, struct log_request *request)
{
    log->is_cutting = request->kind == LOG_TRUNCATE || request->kind == LOG_RESTART;
    switch (request->kind) {
    case LOG_APPEND:
        add_entries(log, request);
        break;
    case LOG_TRUNCATE:
        CHECK(request->index <= log->position.next_index);
        FAILPOINT("log.before_truncate");
        add_record(log, RECORD_TRUNCATE, request->index, 0, BYTES_NONE);
        segment_list_truncate(&log->segments, request->index);
        log->position.next_index = request->index;
        break;
    case LOG_RESTART:
        FAILPOINT("log.before_restart");
        add_record(log, RECORD_RESTART, request->index, 0, BYTES_NONE);
        segment_list_truncate(&log->segments, 0);
        log->position.next_index = request->index;
        break;
    case LOG_TRIM:
        /* This batch may still contain the record that made the segments obsolete. */
        commit_batch(log);
        trim(log, request->index); /* First, because it may free the space for the next segment. */
        begin_or_roll(log);
        break;
    case LOG_ROLL:
        commit_batch(log);
        (void)try_roll(log); /* If the log stops first, the next start asks again. */
        begin_or_roll(log);
        break;
    case LOG_VOTE:
        IMPOSSIBLE("a vote in the queue of the log");
    }
    log->is_cutting = false;
    list_append(&log->written, &request->link);
}

static void process_all(struct log_thread *log)
{
    store_votes(log); /* First: no entry on the disk may have a newer term than the vote file. */
    if (list_is_empty(&log->taken)) {
        return;
    }
    begin_or_roll(log);
    LIST_FOR_EACH (item, &log->taken) {
        list_remove(item);
        process(log, container_of(item, struct log_request, link));
    }
    commit_batch(log);
    give_back(log); /* Trims alone leave nothing to sync. */
}

/* Marks the segments whose files are lost. Returns their number, counting all before them, since
 * the log cannot be loaded with a hole. */
static size_t find_lost_segments(struct log_thread *log)
{
    size_t n = 0;

    for (size_t i = 0; i < log->segments.n; i++) {
        struct segment_entry *segment = &log->segments.items[i];
        char path[PATH_MAX], name[SEGMENT_NAME_MAX];

        segment_name("segment", segment->number, name);
        CHECK(snprintf(path, sizeof path, "%s/%s", log->directory, name) < (int)sizeof path);
        if (!segment->is_lost &&
            lost_file(path, segment->size, i + 1 == log->segments.n ? log->fd : -1)) {
            LOG_ERROR("%s was deleted or truncated while this node was running, and is being "
                      "replaced by a snapshot. Make sure that no clean-up job touches the data "
                      "directory",
                      path);
            segment->is_lost = true;
        }
        n = segment->is_lost ? i + 1 : n;
    }
    return n;
}

static bool is_base_lost(struct log_thread *log, const struct log_base *base)
{
    char path[PATH_MAX];

    snapshot_path(log->snapshot_directory, "snapshot", base->index, base->term, path);
    if (base->index == 0 || !lost_file(path, base->size, -1)) {
        return false;
    }
    if (log->lost_base != base->index) {
        log->lost_base = base->index;
        LOG_ERROR("%s was deleted or truncated while this node was running, and is being replaced "
                  "by a new snapshot",
                  path);
    }
    return true;
}

static void check_files(struct log_thread *log, const struct log_base *base)
{
    struct reason why;
    struct log_losses losses = {.base_index = base->index};
    size_t n_lost;
    bool had_losses;

    while (lost_directory_restore(log->directory, log->device, &why) != OK ||
           lost_directory_restore(log->snapshot_directory, log->snapshot_device, &why) != OK ||
           vote_file_restore(log->vote, log->directory, &why) != OK) {
        if (!block(log, &why)) {
            return;
        }
    }
    n_lost = find_lost_segments(log);
    if (n_lost == log->segments.n && !try_roll(log)) {
        return;
    }
    losses.is_base_lost = is_base_lost(log, base);
    losses.needs_snapshot =
        losses.is_base_lost ||
        (n_lost > 0 && log->segments.items[n_lost - 1].end_index > base->index + 1);
    if (n_lost > 0 && !losses.needs_snapshot) {
        trim(log, base->index + 1);
    }
    uv_mutex_lock(&log->lock);
    had_losses = n_lost > 0 || log->losses.needs_snapshot;
    log->losses = losses;
    uv_mutex_unlock(&log->lock);
    if (had_losses && !losses.needs_snapshot) {
        LOG_INFO("the files of this node's log are complete again");
    }
}

static bool is_idle(const struct log_thread *log)
{
    return list_is_empty(&log->queue) && list_is_empty(&log->votes) && !log->wants_check;
}

static void log_main(void *data)
{
    struct log_thread *log = data;

    uv_mutex_lock(&log->lock);
    for (;;) {
        log->busy_ms = 0;
        while (is_idle(log) && !log->is_stopping) {
            uv_cond_wait(&log->wake, &log->lock);
        }
        if (is_idle(log)) {
            break;
        }
        if (log->wants_check) {
            const struct log_base base = log->base;

            log->wants_check = false;
            log->busy_ms = clock_monotonic_ms();
            uv_mutex_unlock(&log->lock);
            check_files(log, &base);
            uv_mutex_lock(&log->lock);
        }
        list_move(&log->queue, &log->taken);
        uv_mutex_unlock(&log->lock);
        process_all(log);
        uv_mutex_lock(&log->lock);
    }
    uv_mutex_unlock(&log->lock);
}

/* --- life ------------------------------------------------------------------------------------ */

void log_thread_start(struct log_thread *log, uv_loop_t *loop, const char *directory,
                      const char *snapshot_directory, struct vote_file *vote,
                      struct log_loaded *loaded, void (*low_space)(void *data, bool is_low),
                      void *data)
{
    PRE(loaded->fd >= 0 && loaded->segments.n > 0);
    *log = (struct log_thread){.directory = directory,
                               .snapshot_directory = snapshot_directory,
                               .device = lost_directory_device(directory),
                               .snapshot_device = lost_directory_device(snapshot_directory),
                               .vote = vote,
                               .segment = loaded->open,
                               .position = loaded->position,
                               .segments = loaded->segments,
                               .fd = loaded->fd,
                               .low_space = low_space,
                               .data = data};
    loaded->fd = -1;
    loaded->segments = (struct segment_list){};
    list_init(&log->queue);
    list_init(&log->votes);
    list_init(&log->finished);
    list_init(&log->written);
    batch_init(&log->batch, segment_batch_max(&log->segment));
    CHECK(uv_mutex_init(&log->lock) == 0);
    CHECK(uv_cond_init(&log->wake) == 0);
    mailbox_init(&log->mailbox, loop);
    log->events.run = events_cb;
    count_bytes(log);
    segment_preparer_start(&log->preparer, directory, log->segment.file_size,
                           log->segment.number + 1, low_changed, log);
    CHECK(uv_thread_create(&log->thread, log_main, log) == 0);
}

static void mailbox_closed_cb(struct mailbox *mailbox)
{
    struct log_thread *log = container_of(mailbox, struct log_thread, mailbox);

    deliver(log);
    uv_cond_destroy(&log->wake);
    uv_mutex_destroy(&log->lock);
    segment_list_release(&log->segments);
    batch_release(&log->batch);
    log->closed_cb(log->data);
}

void log_thread_stop(struct log_thread *log, void (*closed_cb)(void *data), void *data)
{
    uv_mutex_lock(&log->lock);
    PRE(!log->is_stopping);
    log->is_stopping = true;
    uv_cond_signal(&log->wake);
    uv_mutex_unlock(&log->lock);
    segment_preparer_give_up(&log->preparer);
    uv_thread_join(&log->thread);
    segment_preparer_stop(&log->preparer);
    log->low_space = NULL;
    log->closed_cb = closed_cb;
    log->data = data;
    if (close(log->fd) != 0) {
        fail_stop("close of the log failed: %s", strerror(errno));
    }
    mailbox_close(&log->mailbox, mailbox_closed_cb);
}
