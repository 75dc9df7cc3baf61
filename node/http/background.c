#include "node/http/background.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/memory.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/before_handler.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/record.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/waits.h"
#include "store/catalog/shared_view.h"

#include <stdatomic.h>
#include <stdlib.h>

/* A client that has closed its connection looks like one that has only finished sending, as netcat
 * does. So its request is dropped only if it has waited this long in the queue. */
constexpr unsigned ABANDONED_MS = 1000;

struct exchange_job {
    struct background_job job;
    struct exchange *exchange;
    void (*run)(struct exchange *exchange);
    void (*done)(struct exchange *exchange);
    /* Instead of those two, for exchange_await_background(). */
    void (*own_run)(void *data);
    void (*own_done)(void *data);
    void *data;
    uint64_t queued_ms;      /* By the monotonic clock. */
    atomic_bool has_hung_up; /* The client sends no more. */
    bool is_abandoned;       /* It has probably left, so `run` was not called. */
    bool has_other_name; /* The route's name has changed its meaning, so `run` was not called. */
};

uint64_t exchange_background_client(const struct exchange *exchange)
{
    uint64_t hash;

    if (exchange->identity.kind == IDENTITY_ANONYMOUS) {
        return BACKGROUND_VISITORS;
    }
    /* In an open registry, only the address tells the callers apart. */
    hash = hash_bytes(0, exchange->identity.kind == IDENTITY_TRUSTED
                             ? bytes_of_string(exchange->request.address)
                             : exchange_actor(exchange));
    return hash > BACKGROUND_NODE ? hash : ~hash;
}

static bool has_room(struct exchange *exchange, size_t amount, size_t promised)
{
    return background_has_room(exchange_background_client(exchange), amount + promised);
}

static void answer_busy(struct exchange *exchange)
{
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     "too many long requests are waiting at this node, from %s or in total; try "
                     "again in a second",
                     exchange->identity.kind == IDENTITY_USER ? "your account"
                                                              : "callers without a login");
}

static void refuse(struct exchange *exchange)
{
    background_count_refusal(exchange_background_client(exchange));
    answer_busy(exchange);
}

static const struct wait_limit long_reads = {WAIT_LONG_READS, has_room, refuse};

static void run_in_view(struct exchange_job *self)
{
    shared_view_begin(self->exchange->worker->catalog);
    self->has_other_name = !remote_name_is_current(self->exchange);
    if (!self->has_other_name) {
        self->run(self->exchange);
    }
    shared_view_end();
}

static void run_cb(struct background_job *job)
{
    struct exchange_job *self = container_of(job, struct exchange_job, job);

    if (atomic_load(&self->has_hung_up) && clock_monotonic_ms() - self->queued_ms >= ABANDONED_MS &&
        background_drop(job)) {
        self->is_abandoned = true;
    } else if (self->exchange->has_background_view) {
        run_in_view(self);
    } else {
        self->run(self->exchange);
    }
}

static void done_cb(struct background_job *job)
{
    struct exchange_job *self = container_of(job, struct exchange_job, job);
    struct exchange *exchange = self->exchange;

    exchange->background = NULL;
    exchange->has_background_view = false;
    if (exchange_is_gone(exchange)) {
        exchange_record(exchange, false); /* exchange_detach() could not read the headers. */
    } else if (self->is_abandoned) {
        exchange_fail_busy(exchange);
    } else if (self->has_other_name) {
        exchange_start_over(exchange);
    } else {
        self->done(exchange);
    }
    free(self);
    exchange_release(exchange);
}

/* Helm and containerd do not try again after a 429, and a 429 after a change would say that nothing
 * has happened. */
static bool must_be_answered(const struct exchange *exchange)
{
    return exchange->has_proposed ||
           !bytes_starts_with(bytes_of_string(exchange_route(exchange)->pattern),
                              BYTES_LITERAL("/api/"));
}

static void start(struct exchange *exchange, bool has_view, void (*run)(struct exchange *exchange),
                  void (*done)(struct exchange *exchange))
{
    bool is_read = (exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) != 0;
    struct exchange_job *self;

    PRE(exchange->background == NULL);
    if (exchange_is_gone(exchange)) {
        return;
    }
    if (is_read && !must_be_answered(exchange) && exchange_is_in_line(exchange, &long_reads)) {
        exchange_fail_busy(exchange);
        return;
    }
    self = memory_alloc(sizeof *self);
    *self = (struct exchange_job){.job = {.client = exchange_background_client(exchange),
                                          .is_required = must_be_answered(exchange),
                                          .is_for_write = !is_read,
                                          .run = run_cb,
                                          .done = done_cb},
                                  .exchange = exchange,
                                  .run = run,
                                  .done = done,
                                  .queued_ms = clock_monotonic_ms(),
                                  .has_hung_up = exchange->connection->has_ended};
    exchange->background = &self->job;
    exchange->has_background_view = has_view;
    if (background_start(&exchange->worker->mailbox, &self->job)) {
        exchange_hold(exchange);
        return;
    }
    exchange->background = NULL;
    exchange->has_background_view = false;
    free(self);
    exchange_fail_busy(exchange);
}

static void own_run_cb(struct background_job *job)
{
    struct exchange_job *self = container_of(job, struct exchange_job, job);

    self->own_run(self->data);
}

static void own_done_cb(struct background_job *job)
{
    struct exchange_job *self = container_of(job, struct exchange_job, job);
    struct exchange *exchange = self->exchange;

    exchange->background = NULL;
    if (exchange_is_gone(exchange)) {
        exchange_record(exchange, false);
    }
    self->own_done(self->data);
    free(self);
    exchange_release(exchange);
}

void exchange_await_background(struct exchange *exchange, bool is_for_write,
                               void (*run)(void *data), void (*done)(void *data), void *data)
{
    struct exchange_job *self = memory_alloc(sizeof *self);

    PRE(exchange->background == NULL);
    *self = (struct exchange_job){.job = {.client = exchange_background_client(exchange),
                                          .is_required = true,
                                          .is_for_write = is_for_write,
                                          .run = own_run_cb,
                                          .done = own_done_cb},
                                  .exchange = exchange,
                                  .own_run = run,
                                  .own_done = done,
                                  .data = data};
    exchange->background = &self->job;
    exchange_hold(exchange);
    CHECK(background_start(&exchange->worker->mailbox, &self->job));
    if (exchange_is_gone(exchange)) {
        background_cancel(&self->job);
    }
}

bool exchange_is_abandoned(const struct exchange *exchange)
{
    return exchange_is_gone(exchange) ||
           (exchange->connection->has_ended &&
            clock_monotonic_ms() - exchange->started_ms >= ABANDONED_MS);
}

void exchange_note_hang_up(struct exchange *exchange)
{
    if (exchange->background != NULL) {
        atomic_store(&container_of(exchange->background, struct exchange_job, job)->has_hung_up,
                     true);
    }
}

void exchange_fail_busy(struct exchange *exchange)
{
    if (exchange_is_abandoned(exchange)) {
        exchange_set_header(exchange, "Retry-After", "1");
        answer_busy(exchange);
    } else {
        exchange_put_off(exchange, &long_reads, 1);
    }
}

void exchange_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                            void (*done)(struct exchange *exchange))
{
    start(exchange, false, run, done);
}

void exchange_view_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                                 void (*done)(struct exchange *exchange))
{
    PRE(exchange->n_views > 0);
    start(exchange, true, run, done);
}
