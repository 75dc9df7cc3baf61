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
#include "base/mailbox.h"
#include "base/random.h"
#include "raft/disk/log_load.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_prepare.h"
#include "raft/disk/segment_preparer.h"
#include "raft/disk/sync_times.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* The space for the seal at the end of each segment. */
#define SEAL_SIZE (BATCH_HEADER_SIZE + RECORD_HEADER_SIZE)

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

/* Of the waiting votes, the last one replaces the others. */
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

/* Continue in the next segment. Its header is durable under its final name before this one is
 * sealed, and it gets no batch before the seal is durable. The header contains the chain value
 * after the seal. */
static void roll(struct log_thread *log)
{
    struct segment_header next = log->segment;
    struct log_position after = log->position;
    struct reason why;
    enum error error;
    int fd;

    next.number++;
    next.nonce = random_u64();
    while ((error = segment_preparer_take(&log->preparer, next.number, &fd)) == ERROR_BUSY) {
        trim_early(log);
        store_votes(log);
    }
    if (error != OK) {
        fail_stop("the log is full and there is no space for its next segment of %llu bytes in %s",
                  (unsigned long long)next.file_size, log->directory);
    }
    batch_start(&log->batch, &log->segment, &log->position, SEAL_SIZE);
    CHECK(batch_add(&log->batch, RECORD_SEAL, log->position.next_index, 0, BYTES_NONE));
    batch_close(&log->batch, &after);
    next.start = after;
    next.start.offset = segment_body_offset(&next);
    if (segment_activate(log->directory, fd, &next, &why) != OK) {
        fail_stop("the log's next segment: %s", why.text);
    }
    FAILPOINT("log.before_seal");
    commit_batch(log);
    FAILPOINT("log.after_seal");
    CHECK(log->position.chain == next.start.chain);
    switch_segment(log, fd, &next);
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

static bool is_idle(const struct log_thread *log)
{
    return list_is_empty(&log->queue) && list_is_empty(&log->votes);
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
        list_move(&log->queue, &log->taken);
        uv_mutex_unlock(&log->lock);
        process_all(log);
        uv_mutex_lock(&log->lock);
    }
    uv_mutex_unlock(&log->lock);
}

/* --- life ------------------------------------------------------------------------------------ */

void log_thread_start(struct log_thread *log, uv_loop_t *loop, const char *directory,
                      struct vote_file *vote, struct log_loaded *loaded,
                      void (*low_space)(void *data, bool is_low), void *data)
{
    PRE(loaded->fd >= 0 && loaded->segments.n > 0);
    *log = (struct log_thread){.directory = directory,
                               .vote = vote,
                               .segment = loaded->open,
                               .position = loaded->position,
                               .segments = loaded->segments,
                               .fd = loaded->fd,
                               .low_space = low_space,
                               .data = data};
    loaded->fd = -1;
    loaded->segments = (struct segment_list){0};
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
