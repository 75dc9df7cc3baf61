/* A range of a large object, read in whole chunks and checked against the object's sums:
 *
 *   home worker:      GET the sums --> GET a window --> check it        GET the next --> ...
 *                                                          |                 ^
 *   client's worker:                                       +--> write --> drained
 *
 * The read belongs to one of the two at a time, and goes to the other as a task. A slow client
 * holds one window, and no connection to the bucket. If sums and bytes disagree before the answer
 * has begun, only the digest can tell which is wrong: the range then waits for the whole. */

#include "node/bucket/ranges.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/loss.h"
#include "node/bucket/reads.h"
#include "node/content/blob_answer.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/s3/s3.h"
#include "store/blobs/chunk_sums.h"
#include "store/catalog/bucket/objects.h"

#include <stdio.h>
#include <stdlib.h>

/* The first window is one chunk, for an early first byte. */
constexpr unsigned WINDOW_MAX = 4 * CHUNK_SIZE;
/* Bounds the memory of all windows. If there are more reads, they take turns. */
constexpr unsigned WINDOWS_MAX = 64;
/* A client that reads nothing for this long loses its turn. Its window then counts only among the
 * listener's buffered responses, which disconnects such clients when it needs the memory. */
constexpr unsigned STALLED_MS = 1000;

struct range_read {
    struct reads *reads;
    struct blob_answer answer;
    struct task task;
    struct list link;     /* While it waits for its turn. */
    uint64_t offset, end; /* offset: of the next byte to send. */
    bool has_begun, has_sums;
    bool is_stalled;  /* It has lost its turn. */
    uv_timer_t timer; /* On the client's worker, while a window drains. */
    size_t queued;    /* The bytes that waited for the client at the last look. */
    struct chunk_sums sums;
    struct object_name name;
    struct s3_request request;
    struct buffer bytes; /* The file of sums, or a window. */
    size_t wanted;       /* The size of that. */
    /* The result of the last step. ERROR_CORRUPT: the sums are of no use. */
    enum error error;
    struct reason why;
};

static void read_run(struct task *task);
static void write_run(struct task *task);

static void hand_over(struct range_read *read, struct worker *to, void (*run)(struct task *task))
{
    read->task.run = run;
    mailbox_post(&to->mailbox, &read->task);
}

/* --- on the home worker ----------------------------------------------------------------------- */

static void filling_cb(struct follower *follower)
{
    follower_leave(follower);
}

/* Who reads one range mostly reads more. */
static void fill_cache(struct reads *reads, const struct blob_answer *answer)
{
    const struct follower_options options = {.repository = bytes_of_string(READS_NAME),
                                             .digest = answer->digest,
                                             .size = answer->record.size,
                                             .need = FOLLOW_COPY};

    if (!answer->is_uncached && reads_may_keep(reads, answer->record.size)) {
        follower_join(reads->downloads, reads->home, &options, NULL, filling_cb);
    }
}

static bool window_is_right(const struct range_read *read)
{
    struct bytes window = buffer_view(&read->bytes);

    for (size_t at = 0; at < window.size; at += CHUNK_SIZE) {
        size_t size = window.size - at < CHUNK_SIZE ? window.size - at : CHUNK_SIZE;

        if (!chunk_sums_has(&read->sums, (size_t)((read->offset + at) / CHUNK_SIZE),
                            crc32c(bytes_slice(window, at, size)))) {
            return false;
        }
    }
    return buffer_status(&read->bytes) == OK && window.size == read->wanted;
}

static void get_piece(struct s3_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct range_read, request)->bytes, piece);
}

static void get_done(struct s3_request *request, enum error error, const struct reason *why)
{
    struct range_read *read = container_of(request, struct range_read, request);
    const struct blob_answer *answer = &read->answer;

    reads_note(read->reads, request, why, &read->why);
    if (error == ERROR_NOT_FOUND || error == ERROR_RANGE ||
        (error != OK && !read->has_sums && request->status >= 400)) {
        read->error = ERROR_CORRUPT; /* The object may be readable although its sums are not. */
    } else if (error != OK) {
        read->error = error;
        if (read->has_sums) {
            loss_note_unreadable_at(read->reads, &read->name,
                                    read->offset - read->offset % CHUNK_SIZE + read->bytes.size,
                                    request, why);
        }
    } else if (!read->has_sums && chunk_sums_unpack(buffer_view(&read->bytes), &answer->digest,
                                                    answer->record.size, &read->sums) == OK) {
        read->has_sums = true;
        /* In this order: read_run() may give the read to the other worker, which frees it. */
        fill_cache(read->reads, answer);
        read_run(&read->task);
        return;
    } else if (!read->has_sums || !window_is_right(read)) {
        read->error = fail(&read->why, ERROR_CORRUPT, "the object does not match its checksums");
    }
    hand_over(read, answer->worker, write_run);
}

/* From the chunk of the next byte on, and no further than the chunk of the last. */
static void plan_window(const struct range_read *read, struct s3_ask *ask)
{
    uint64_t end = (read->end + CHUNK_SIZE - 1) / CHUNK_SIZE * CHUNK_SIZE;
    uint64_t most = read->has_begun ? WINDOW_MAX : CHUNK_SIZE;

    end = end < read->answer.record.size ? end : read->answer.record.size;
    ask->offset = read->offset - read->offset % CHUNK_SIZE;
    ask->size = end - ask->offset < most ? end - ask->offset : most;
}

static void read_run(struct task *task)
{
    static const struct s3_events events = {.piece = get_piece, .done = get_done};
    struct range_read *read = container_of(task, struct range_read, task);
    char key[OBJECT_KEY_MAX], sums_key[OBJECT_KEY_MAX + sizeof OBJECT_SUMS_SUFFIX];
    struct s3_ask ask = {
        .operation = S3_GET, .key = read->has_sums ? key : sums_key, .is_urgent = true};

    if (read->has_sums) {
        plan_window(read, &ask);
    } else {
        ask.size = chunk_sums_file_size(read->answer.record.size);
    }
    read->error = reads_find(read->reads, &read->answer.digest, &read->name, key, &read->why);
    if (read->error != OK) {
        hand_over(read, read->answer.worker, write_run);
        return;
    }
    snprintf(sums_key, sizeof sums_key, "%s" OBJECT_SUMS_SUFFIX, key);
    read->wanted = (size_t)ask.size;
    buffer_release(&read->bytes);
    buffer_init(&read->bytes, read->wanted);
    s3_send(bucket_s3(read->reads->home->bucket), &read->request, &ask, &events);
}

/* --- on the client's worker ------------------------------------------------------------------- */

/* The read that has waited longest gets the place of a window that was sent (is_vacated), or a free
 * one. next joins the queue first, and may be NULL. */
static void take_turns(struct reads *reads, bool is_vacated, struct range_read *next)
{
    uv_mutex_lock(&reads->lock);
    reads->n_windows -= is_vacated;
    if (next != NULL) {
        list_append(&reads->waiting, &next->link);
    }
    if (reads->n_windows < WINDOWS_MAX && !list_is_empty(&reads->waiting)) {
        next = container_of(reads->waiting.next, struct range_read, link);
        list_remove(&next->link);
        reads->n_windows++;
        hand_over(next, reads->home, read_run);
    }
    uv_mutex_unlock(&reads->lock);
}

static void closed_cb(uv_handle_t *timer)
{
    free(container_of((uv_timer_t *)timer, struct range_read, timer));
}

static void read_over(struct range_read *read)
{
    struct exchange *exchange = read->answer.exchange;

    chunk_sums_release(&read->sums);
    buffer_release(&read->bytes);
    take_turns(read->reads, !read->is_stalled, NULL);
    uv_close((uv_handle_t *)&read->timer, closed_cb);
    exchange_release(exchange);
}

static void read_fail(struct range_read *read)
{
    if (read->has_begun) {
        LOG_WARN(
            "reading a range of a blob from the bucket failed, so the client was disconnected: %s",
            read->why.text);
        exchange_abort(read->answer.exchange);
    } else if (read->error == ERROR_CORRUPT) {
        reads_follow(read->reads, &read->answer);
    } else {
        exchange_fail_later(read->answer.exchange, DOWNLOAD_RETRY_S, &read->why);
    }
}

static void stalled_cb(uv_timer_t *timer)
{
    struct range_read *read = container_of(timer, struct range_read, timer);
    size_t queued = exchange_queued(read->answer.exchange);

    if (queued == read->queued) {
        read->is_stalled = true;
        uv_timer_stop(timer);
        take_turns(read->reads, true, NULL);
    }
    read->queued = queued;
}

static void drained_cb(struct exchange *exchange)
{
    struct range_read *read = exchange_data(exchange);
    bool has_turn = !read->is_stalled;

    uv_timer_stop(&read->timer);
    exchange_set_data(exchange, NULL, NULL);
    if (exchange_is_gone(exchange)) {
        read_over(read);
    } else {
        read->is_stalled = false;
        take_turns(read->reads, has_turn, read);
    }
}

/* True: more is to be sent. */
static bool write_window(struct range_read *read)
{
    struct exchange *exchange = read->answer.exchange;
    size_t skip = (size_t)(read->offset % CHUNK_SIZE), size = read->wanted - skip;
    uint64_t left = read->end - read->offset;

    if (!read->has_begun) {
        if (!exchange_make_room(exchange, left < WINDOW_MAX ? (size_t)left : WINDOW_MAX)) {
            return false;
        }
        blob_answer_begin(&read->answer, NULL);
        read->has_begun = true;
    }
    size = size < left ? size : (size_t)left;
    exchange_write(exchange, bytes_slice(buffer_view(&read->bytes), skip, size));
    buffer_release(&read->bytes);
    read->offset += size;
    if (read->offset == read->end) {
        exchange_end(exchange);
    }
    return read->offset < read->end;
}

static void write_run(struct task *task)
{
    struct range_read *read = container_of(task, struct range_read, task);
    struct exchange *exchange = read->answer.exchange;
    bool is_there = !exchange_is_gone(exchange);

    if (is_there && read->error != OK) {
        read_fail(read);
    } else if (is_there && write_window(read)) {
        exchange_set_data(exchange, read, NULL);
        exchange_on_drained(exchange, drained_cb);
        read->queued = exchange_queued(exchange);
        uv_timer_start(&read->timer, stalled_cb, STALLED_MS, STALLED_MS);
        return;
    }
    read_over(read);
}

void range_serve(struct reads *reads, const struct blob_answer *answer)
{
    struct range_read *read = memory_zero(sizeof *read);

    PRE(answer->parts == NULL && answer->range.length > 0);
    read->reads = reads;
    read->answer = *answer;
    read->offset = answer->range.first;
    read->end = answer->range.first + answer->range.length;
    chunk_sums_init(&read->sums);
    CHECK(uv_timer_init(&answer->worker->loop, &read->timer) == 0);
    exchange_hold(answer->exchange);
    take_turns(reads, false, read);
}
