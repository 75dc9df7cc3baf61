#include "node/http/handler/event_stream.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/shares.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/changes.h"
#include "store/catalog/machine/catalog.h"

#include <stdatomic.h>
#include <stdlib.h>

constexpr int LOOK_MS = 250;       /* Interval of checks if new entries were applied. */
constexpr int POLL_IDLE_MS = 1000; /* Interval otherwise. */
constexpr int WAKE_MS =
    50; /* Changes wake a stream no more often, so a busy cluster sends batches. */
constexpr int KEEP_MS = 10000;
#define STREAMS_MAX SHARES_CAPACITY(200) /* Per worker. */

struct event_stream {
    struct exchange *exchange;
    event_stream_poll poll;
    void *data;
    uint64_t account;
    uv_timer_t timer;
    uint64_t index; /* Applied index at the last check. */
    uint64_t polled_ms, sent_ms;
    /* For event_stream_watch(). */
    enum table table;
    struct worker *worker;
    struct change_listener listener;
    struct task wake;
    atomic_bool has_changed; /* From when that task is posted, until the next poll. */
    bool is_woken;           /* The task has arrived. */
    const char *last;        /* Not NULL: the stream ends with this when the task arrives. */
};

struct exchange *event_stream_exchange(const struct event_stream *stream)
{
    return stream->exchange;
}

bool event_stream_send(struct event_stream *stream, struct bytes event)
{
    /* The event was read first, so this check sees every change that came before it. */
    if (exchange_confirm(stream->exchange, NULL) != OK) {
        return false;
    }
    stream->sent_ms = clock_monotonic_ms();
    exchange_write(stream->exchange, event);
    return true;
}

static void closed_cb(uv_handle_t *handle)
{
    struct event_stream *stream = handle->data;

    free(stream->data);
    free(stream);
}

static void stream_close(struct event_stream *stream)
{
    shares_give_back(&exchange_worker(stream->exchange)->streams, stream->account, 1);
    if (!exchange_is_gone(stream->exchange)) {
        exchange_write(stream->exchange, bytes_of_string(stream->last));
        exchange_end(stream->exchange);
    }
    exchange_release(stream->exchange);
    uv_close((uv_handle_t *)&stream->timer, closed_cb);
}

static void stream_end(struct event_stream *stream, const char *last)
{
    stream->last = last;
    uv_timer_stop(&stream->timer);
    if (stream->listener.cb != NULL) {
        catalog_unlisten(stream->worker->catalog, &stream->listener);
    }
    if (stream->is_woken || !atomic_load(&stream->has_changed)) {
        stream_close(stream);
    }
}

static bool stream_poll(struct event_stream *stream)
{
    if (stream->is_woken) {
        stream->is_woken = false;
        atomic_store(&stream->has_changed, false);
    }
    stream->index = catalog_applied_index(exchange_worker(stream->exchange)->catalog);
    stream->polled_ms = clock_monotonic_ms();
    return stream->poll(stream, stream->data) && exchange_confirm(stream->exchange, NULL) == OK;
}

static bool is_time(const struct event_stream *stream)
{
    struct worker *worker = exchange_worker(stream->exchange);

    return exchange_queued(stream->exchange) == 0 &&
           (stream->is_woken || catalog_applied_index(worker->catalog) != stream->index ||
            clock_monotonic_ms() >= stream->polled_ms + POLL_IDLE_MS);
}

static void timer_cb(uv_timer_t *timer)
{
    struct event_stream *stream = timer->data;
    struct exchange *exchange = stream->exchange;

    if (exchange_is_gone(exchange)) {
        stream_end(stream, "");
    } else if (exchange_worker(exchange)->self->is_draining) {
        stream_end(stream, "event: end\ndata: stopping\n\n");
    } else if (is_time(stream) && !stream_poll(stream)) {
        stream_end(stream, "event: end\ndata: closed\n\n");
    } else if (clock_monotonic_ms() >= stream->sent_ms + KEEP_MS &&
               exchange_queued(exchange) == 0) {
        event_stream_send(stream, BYTES_LITERAL(": still there\n\n"));
    }
}

void event_stream_has_more(struct event_stream *stream)
{
    stream->polled_ms = 0;
    uv_timer_start(&stream->timer, timer_cb, WAKE_MS, LOOK_MS);
}

static void wake_run(struct task *task)
{
    struct event_stream *stream = container_of(task, struct event_stream, wake);
    uint64_t now_ms = clock_monotonic_ms(), due_ms = stream->polled_ms + WAKE_MS;

    stream->is_woken = true;
    if (stream->last != NULL) {
        stream_close(stream);
    } else {
        uv_timer_start(&stream->timer, timer_cb, due_ms > now_ms ? due_ms - now_ms : 0, LOOK_MS);
    }
}

/* Runs on the control thread. */
static void table_changed(void *data)
{
    struct event_stream *stream = data;

    if (!atomic_exchange(&stream->has_changed, true)) {
        mailbox_post(&stream->worker->mailbox, &stream->wake);
    }
}

void event_stream_watch(struct event_stream *stream, enum table table)
{
    stream->table = table;
    stream->worker = exchange_worker(stream->exchange);
    stream->wake.run = wake_run;
    stream->listener = (struct change_listener){
        .tables = &stream->table, .n_tables = 1, .cb = table_changed, .data = stream};
    catalog_listen(stream->worker->catalog, &stream->listener);
}

void event_stream_start(struct exchange *exchange, event_stream_poll poll, void *data_taken)
{
    struct worker *worker = exchange_worker(exchange);
    uint64_t account = exchange_background_client(exchange);
    struct event_stream *stream;

    if (!exchange_is_confirmed(exchange)) {
        free(data_taken);
        return;
    }
    if (!shares_take(&worker->streams, STREAMS_MAX, account, 1)) {
        free(data_taken);
        exchange_set_header(exchange, "Retry-After", "10");
        exchange_fail_as(exchange, 503, "UNAVAILABLE", NULL,
                         "too many clients are listening for events on this node: poll instead, or "
                         "try again later");
        return;
    }
    stream = memory_zero(sizeof *stream);
    stream->exchange = exchange;
    stream->poll = poll;
    stream->account = account;
    stream->data = data_taken;
    stream->sent_ms = clock_monotonic_ms();
    uv_timer_init(&worker->loop, &stream->timer);
    stream->timer.data = stream;
    exchange_hold(exchange);
    exchange_set_header(exchange, "Cache-Control", "no-store");
    /* Keeps nginx from buffering events. */
    exchange_set_header(exchange, "X-Accel-Buffering", "no");
    exchange_start(exchange, 200, "text/event-stream", -1);
    uv_timer_start(&stream->timer, timer_cb, LOOK_MS, LOOK_MS);
    if (exchange_method(exchange) == HTTP_HEAD_ || !stream_poll(stream)) {
        stream_end(stream, "event: end\ndata: closed\n\n");
    }
}
