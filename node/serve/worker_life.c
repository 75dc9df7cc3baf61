#include "node/serve/worker_life.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/bucket/bucket.h"
#include "node/content/content.h"
#include "node/core/config.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/remotes/upstream/upstream.h"

/* A worker ends in two steps, each begun by a message to its thread:
 *
 *   drain: close the listeners --> exchanges and copies end --> done_cb
 *   close: answers of the control thread arrive --> close upstream, outbound and peers --> done_cb
 *          --> free the rest
 *
 * After drain_ms the drain cancels requests to peers, which lets the remaining handlers end. */

/* How often a closing worker checks whether all its work has ended. */
#define SETTLE_TICK_MS 10

/* Tokens and pauses belong to a registry, not to a thread, so one worker sends all requests. */
static struct upstream *open_upstream(struct worker *worker)
{
    struct outbound_rules rules;

    outbound_rules_remotes(worker->self->config, worker->catalog, &rules);
    return upstream_open(
        &(struct upstream_options){.loop = &worker->loop,
                                   .rules = &rules,
                                   .credentials = worker->self->config->remote_credentials});
}

enum error worker_open(struct worker *worker, const struct peers_options *peers,
                       struct http_listener_options *clients,
                       struct http_listener_options *internal, struct reason *why)
{
    struct peers_options options = *peers;
    struct outbound_rules rules;
    enum error error;

    CHECK(uv_timer_init(&worker->loop, &worker->settle_timer) == 0);
    options.loop = &worker->loop;
    outbound_rules_access(worker->self->config, worker->catalog, &rules);
    worker->outbound = outbound_open(&worker->loop, &rules);
    worker->upstream = worker->number == 0 ? open_upstream(worker) : NULL;
    worker->peers = peers_open(&options);
    clients->worker = worker;
    error = http_listener_open(clients, &worker->clients, why);
    if (error != OK) {
        return error;
    }
    internal->worker = worker;
    return http_listener_open(internal, &worker->internal, why);
}

enum error worker_open_mirror(struct worker *worker, struct http_listener_options *options,
                              struct reason *why)
{
    options->worker = worker;
    options->is_mirror = true;
    return http_listener_open(options, &worker->mirror, why);
}

enum error worker_open_authorities(struct worker *worker, struct http_listener_options *options,
                                   struct reason *why)
{
    options->worker = worker;
    return http_listener_open(options, &worker->authorities, why);
}

/* --- drain ------------------------------------------------------------------------------------ */

static void fail_requests(struct worker *worker)
{
    peers_cancel(worker->peers);
    outbound_fail_all(worker->outbound);
    if (worker->upstream != NULL) {
        upstream_fail_all(worker->upstream);
    }
    if (worker->number == 0 && worker->bucket != NULL) {
        bucket_fail_all(worker->bucket);
    }
}

static void failed_run(struct task *task)
{
    container_of(task, struct worker, fail_task)->is_failing = false;
}

/* Runs on the first worker, which may have ended already. */
static void fail_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, fail_task);

    fail_requests(worker->first);
    task->run = failed_run;
    mailbox_post(&worker->mailbox, task);
}

/* Handlers of this worker may wait for work on the first one. */
static void fail_first(struct worker *worker)
{
    if (worker->first != NULL && worker->first != worker && !worker->is_failing) {
        worker->is_failing = true;
        worker->fail_task.run = fail_run;
        mailbox_post(&worker->first->mailbox, &worker->fail_task);
    }
}

/* A handler may outlive its connection, and a copy its request; the state they use is closed after
 * this. */
static void drain_settle_cb(uv_timer_t *timer)
{
    struct worker *worker = container_of(timer, struct worker, settle_timer);

    if (worker->exchanges_pending == 0 && worker->content->copies_pending == 0 &&
        !worker->is_failing) {
        uv_timer_stop(timer);
        worker->done_cb(worker);
    } else if (uv_now(&worker->loop) >= worker->drain_deadline_ms) {
        fail_requests(worker);
        fail_first(worker);
    }
}

static void drained_cb(void *data)
{
    struct worker *worker = data;

    CHECK(worker->closing > 0);
    if (--worker->closing == 0) {
        CHECK(uv_timer_start(&worker->settle_timer, drain_settle_cb, 0, SETTLE_TICK_MS) == 0);
    }
}

static void drain_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, task);

    worker->closing = 2u + (worker->mirror != NULL) + (worker->authorities != NULL);
    worker->drain_deadline_ms = uv_now(&worker->loop) + worker->drain_ms;
    http_listener_close(worker->clients, worker->drain_ms, drained_cb, worker);
    http_listener_close(worker->internal, worker->drain_ms, drained_cb, worker);
    if (worker->mirror != NULL) {
        http_listener_close(worker->mirror, worker->drain_ms, drained_cb, worker);
    }
    if (worker->authorities != NULL) {
        http_listener_close(worker->authorities, worker->drain_ms, drained_cb, worker);
    }
}

void worker_drain(struct worker *worker, void (*done_cb)(struct worker *worker))
{
    worker->done_cb = done_cb;
    worker->task.run = drain_run;
    mailbox_post(&worker->mailbox, &worker->task);
}

/* --- close ------------------------------------------------------------------------------------ */

static void peers_closed_cb(void *data)
{
    struct worker *worker = data;

    CHECK(worker->control_pending == 0);
    worker->done_cb(worker);
    content_close(worker->content);
    uv_close((uv_handle_t *)&worker->settle_timer, NULL);
    mailbox_close(&worker->mailbox, NULL);
}

static void outbound_closed_cb(void *data)
{
    struct worker *worker = data;

    peers_close(worker->peers, peers_closed_cb, worker);
}

static void upstream_closed_cb(void *data)
{
    struct worker *worker = data;

    outbound_fail_all(worker->outbound);
    outbound_close(worker->outbound, outbound_closed_cb, worker);
}

/* An answer from the control thread must find the mailbox open. */
static void settle_timer_cb(uv_timer_t *timer)
{
    struct worker *worker = container_of(timer, struct worker, settle_timer);

    if (worker->control_pending > 0) {
        return;
    }
    uv_timer_stop(timer);
    if (worker->upstream != NULL) {
        upstream_fail_all(worker->upstream);
        upstream_close(worker->upstream, upstream_closed_cb, worker);
    } else {
        upstream_closed_cb(worker);
    }
}

static void close_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, task);

    CHECK(uv_timer_start(&worker->settle_timer, settle_timer_cb, 0, SETTLE_TICK_MS) == 0);
}

void worker_close(struct worker *worker, void (*done_cb)(struct worker *worker))
{
    worker->done_cb = done_cb;
    worker->task.run = close_run;
    mailbox_post(&worker->mailbox, &worker->task);
}
