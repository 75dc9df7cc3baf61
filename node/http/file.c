#include "node/http/file.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/page_cache.h"
#include "base/pool.h"
#include "base/stream/stream.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/connection.h"
#include "node/http/exchange.h"
#include "node/http/fair.h"
#include "node/http/private.h"
#include "node/http/response.h"

#include <stdlib.h>
#include <unistd.h>

/* Sends the rest of a response from a file.
 *
 *   its turn --in memory, checked--> connection_send_file() --room for more--> its next turn
 *       |
 *       +--else--> file_work() in the pool -> file_work_cb -> its next turn
 *
 * The loop itself sends data that is in the page cache. Data that must be read from the disk, or
 * checked before it is sent, is prepared by the pool, ahead of the client: one window for a slow
 * reader, up to AHEAD_MAX at once for a fast one, which would otherwise wait for the threads at
 * each window. Nothing of the file is held in memory here. On a failure (a read error, a failed
 * check, a file that is shorter than announced, a client that is gone) the connection is cut before
 * the last byte. */

/* The minimum to read or check at once, and the maximum to send in one turn. */
constexpr unsigned WINDOW = 1024 * 1024;
constexpr unsigned AHEAD_MAX = 8u * WINDOW;
constexpr unsigned AT_ONCE = 16 *
                             1024; /* Up to this size, a file is sent without waiting for a turn. */
constexpr int FAST_MS = 50; /* A client that receives all prepared data within this time is fast. */
constexpr int TRUSTS_MS =
    1000; /* How long data read by the pool is assumed to be in the page cache. */
/* Number of fast clients per worker with a buffer of one window in the kernel; the first few of
 * them get as much as Linux allows by default. */
constexpr int WIDE_MAX = 16;
constexpr int WIDEST_MAX = 4;
constexpr unsigned WIDEST_SIZE = 4u * WINDOW;

struct file_send {
    struct exchange *exchange;
    int fd;
    uint64_t offset, end; /* The part not sent yet. */
    struct file_check check;
    uint64_t ready;    /* Bytes before this offset may be sent... */
    uint64_t ready_ms; /* ...as of this time. */
    uint64_t ahead;    /* Bytes that the pool prepares at once. */
    uint64_t work_from, work_end;
    uint64_t taken, begun_ms;
    bool is_working, waits;
    bool is_wide; /* See file_widen(). */
    enum error status;
    struct reason why;
    struct pool_work work;
};

static bool file_is_done(const struct file_send *send);
static void file_next(struct file_send *send);
static void file_wait(struct file_send *send);

/* Each refill of the kernel's buffer wakes threads on both sides, so fast clients get a larger one.
 * Only a few do: clients that stop reading could otherwise fill the kernel's memory for
 * connections. */
static void file_widen(struct file_send *send)
{
    const struct exchange *exchange = send->exchange;
    struct worker *worker = exchange->worker;
    uint64_t n_windows = send->taken / WINDOW;

    if (!send->is_wide && !exchange->is_internal && worker->n_wide < WIDE_MAX && n_windows > 0 &&
        uv_now(&worker->loop) - send->begun_ms < n_windows * FAST_MS) {
        stream_bound_unsent(&exchange->connection->stream,
                            worker->n_wide < WIDEST_MAX ? WIDEST_SIZE : WINDOW);
        send->is_wide = true;
        worker->n_wide++;
    }
}

static void file_over(struct file_send *send)
{
    struct exchange *exchange = send->exchange;

    if (!send->check.is_part) {
        exchange_end(exchange);
    }
    fair_sending_end(exchange);
    if (send->is_wide) {
        exchange->worker->n_wide--;
        if (!exchange_is_gone(exchange)) {
            stream_bound_unsent(&exchange->connection->stream, STREAM_UNSENT_MAX);
        }
    }
    exchange->file = NULL;
    if (send->check.release != NULL) {
        send->check.release(send->check.data);
    } else {
        file_close_in_pool(&exchange->worker->loop, send->fd);
    }
    free(send);
    exchange_release(exchange);
}

static void file_fail(struct file_send *send, const struct reason *why)
{
    LOG_WARN("http: the connection was closed with %llu bytes of a file remaining: %s",
             (unsigned long long)(send->end - send->offset), why->text);
    exchange_abort(send->exchange);
    send->end = send->offset;
}

/* --- in the pool ------------------------------------------------------------------------------ */

struct file_close {
    struct pool_work work;
    int fd;
};

static void close_work(struct pool_work *work)
{
    close(container_of(work, struct file_close, work)->fd);
}

static void close_work_cb(struct pool_work *work)
{
    free(container_of(work, struct file_close, work));
}

void file_close_in_pool(uv_loop_t *loop, int fd)
{
    struct file_close *closing = memory_alloc(sizeof *closing);

    closing->fd = fd;
    pool_start(loop, &closing->work, close_work, close_work_cb);
}

static void file_work(struct pool_work *work)
{
    struct file_send *send = container_of(work, struct file_send, work);
    uint64_t end = send->work_end < send->end ? send->work_end : send->end;

    if (send->check.run != NULL) {
        send->status = send->check.run(send->check.data, send->fd, send->work_from,
                                       send->work_end - send->work_from, &send->why);
    } else {
        send->status =
            page_cache_load(send->fd, send->work_from, (size_t)(end - send->work_from), &send->why);
    }
}

static void file_work_cb(struct pool_work *work)
{
    struct file_send *send = container_of(work, struct file_send, work);

    send->is_working = false;
    if (send->status != OK && !exchange_is_gone(send->exchange)) {
        file_fail(send, &send->why);
    } else if (send->work_from <= send->ready) {
        send->ready = send->work_end;
        send->ready_ms = uv_now(work->work.loop);
    }
    if (!file_is_done(send) && !send->waits) {
        file_wait(send);
    } else {
        file_next(send);
    }
}

/* Double the window for a client that keeps up; reset it for others. */
static void file_set_pace(struct file_send *send, uint64_t now_ms)
{
    bool is_fast = send->ready_ms != 0 && now_ms - send->ready_ms < FAST_MS;

    if (!is_fast) {
        send->ahead = WINDOW;
    } else if (send->ahead < AHEAD_MAX) {
        send->ahead *= 2;
    }
}

/* Prepare the next window: if it is known to be good, it is ready at once, otherwise the pool reads
 * it. */
static void file_work_start(struct file_send *send)
{
    uint64_t chunk = send->check.run != NULL ? send->check.chunk_size : 1;
    uint64_t size = chunk > WINDOW ? chunk : WINDOW;
    uint64_t now_ms = uv_now(&send->exchange->worker->loop);

    CHECK(!send->is_working);
    send->work_from = send->ready - send->ready % chunk;
    if (send->check.is_known != NULL &&
        send->check.is_known(send->check.data, send->work_from, size)) {
        send->ready = send->work_from + size;
        send->ready_ms = now_ms;
        return;
    }
    file_set_pace(send, now_ms);
    send->work_end = send->work_from + (chunk > send->ahead ? chunk : send->ahead);
    while (send->work_end - chunk >= send->end) { /* Past the requested range. */
        send->work_end -= chunk;
    }
    send->is_working = true;
    send->why.text[0] = '\0';
    pool_start(&send->exchange->worker->loop, &send->work, file_work, file_work_cb);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void file_drained_cb(struct exchange *exchange)
{
    struct file_send *send = exchange->file;

    send->waits = false;
    file_next(send);
}

/* Wait for room in the kernel's buffer, then for a turn. */
static void file_wait(struct file_send *send)
{
    send->waits = true;
    exchange_on_drained(send->exchange, file_drained_cb);
}

/* How many bytes this turn may send without waiting for the disk; 0: use the pool. */
static size_t file_sendable(struct file_send *send)
{
    uint64_t end = send->check.run != NULL && send->ready < send->end ? send->ready : send->end;
    uint64_t now_ms = uv_now(&send->exchange->worker->loop);
    size_t size;

    if (end <= send->offset) {
        return 0;
    }
    size = end - send->offset < WINDOW ? (size_t)(end - send->offset) : WINDOW;
    if (send->offset < send->ready && now_ms - send->ready_ms < TRUSTS_MS) {
        return send->ready - send->offset < size ? (size_t)(send->ready - send->offset) : size;
    }
    if (page_cache_holds(send->fd, send->offset, size)) {
        return size;
    }
    send->ready = send->offset; /* It was evicted from the page cache: read it again. */
    return 0;
}

static void file_push(struct file_send *send, size_t size)
{
    struct exchange *exchange = send->exchange;
    struct reason why;
    size_t taken;
    enum error error =
        connection_send_file(exchange->connection, send->fd, send->offset, size, &taken, &why);

    send->offset += taken;
    send->taken += taken;
    exchange->sent += taken;
    if (error != OK) {
        file_fail(send, &why);
    } else {
        file_widen(send);
    }
}

/* Check the next window while the client receives the current one. */
static void file_look_ahead(struct file_send *send)
{
    uint64_t left = send->ready - send->offset; /* Bytes already checked. */

    if ((exchange_queued(send->exchange) == 0 || left < send->ahead / 2) &&
        send->check.run != NULL && !send->is_working && send->offset < send->end &&
        send->ready < send->end && left <= send->ahead) {
        file_work_start(send);
    }
}

static bool file_is_done(const struct file_send *send)
{
    return exchange_is_gone(send->exchange) || send->offset == send->end;
}

static void file_send_some(struct file_send *send)
{
    size_t size;

    if (exchange_queued(send->exchange) > 0) {
        file_wait(send);
        return;
    }
    size = file_sendable(send);
    if (size == 0 && !send->is_working) {
        file_work_start(send);
        size = send->is_working ? 0 : file_sendable(send);
    }
    if (size > 0) {
        file_push(send, fair_part(send->exchange, size));
        file_look_ahead(send);
        if (send->offset < send->end) {
            file_wait(send); /* Even if there is room: other files get a turn first. */
        }
    }
}

/* Continue with another range of the same answer, after other connections had a turn. */
static bool file_goes_on(struct file_send *send)
{
    uint64_t length;

    if (exchange_is_gone(send->exchange) || send->check.next == NULL ||
        !send->check.next(send->check.data, send->exchange, &send->offset, &length)) {
        return false;
    }
    send->ready = send->offset;
    send->end = send->offset + length;
    file_wait(send);
    return true;
}

static void file_next(struct file_send *send)
{
    if (!file_is_done(send) && !send->waits) {
        file_send_some(send);
    }
    if (file_is_done(send) && !send->waits && !send->is_working && !file_goes_on(send)) {
        file_over(send);
    }
}

void exchange_send_file(struct exchange *exchange, int fd, uint64_t offset, uint64_t length,
                        const struct file_check *check)
{
    struct file_send *send = memory_zero(sizeof *send);

    PRE(fd >= 0 && (exchange_is_gone(exchange) || exchange->is_started));
    PRE(exchange->file == NULL &&
        (check == NULL || check->run == NULL || check->chunk_size >= 4096));
    send->exchange = exchange;
    send->fd = fd;
    send->offset = send->ready = offset;
    send->end = offset + (exchange->message.method == HTTP_HEAD_ ? 0 : length);
    send->ahead = WINDOW;
    send->begun_ms = uv_now(&exchange->worker->loop);
    if (check != NULL) {
        send->check = *check;
    }
    exchange->file = send;
    exchange_hold(exchange);
    fair_sending_begin(exchange);
    if (send->end - offset > AT_ONCE && !exchange_is_gone(exchange)) {
        file_wait(send);
    } else {
        file_next(send);
    }
}
