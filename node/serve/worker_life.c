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
#include "node/http/transfers.h"
#include "node/remotes/upstream/upstream.h"

/* A worker ends in steps, each begun by a message to its thread:
 *
 *   wait:   close the clients' ports --> transfers go on (node/serve/transfer_wait.h)
 *   drain:  close the other ports --> all connections end --> done_cb
 *   settle: exchanges and copies end --> done_cb
 *   close:  answers of the control thread arrive --> close upstream, outbound and peers --> done_cb
 *           --> free the rest
 *
 * Settling cancels requests to peers at the deadline, which lets the remaining handlers end. It is
 * a step of its own because transfers on any worker may depend on the first one's requests. */

/* The least time for ordinary requests after a long wait for transfers. */
constexpr unsigned LAST_REQUESTS_MS = 2000;
/* How often a closing worker checks whether all its work has ended. */
constexpr int SETTLE_TICK_MS = 10;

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

/* --- wait and drain --------------------------------------------------------------------------- */

static void port_closed(struct worker *worker, struct http_listener **port)
{
    CHECK(worker->closing > 0);
    *port = NULL;
    /* The internal port closes only in the drain. */
    if (--worker->closing == 0 && worker->internal == NULL) {
        worker->done_cb(worker);
    }
}

static void clients_closed_cb(void *data)
{
    port_closed(data, &((struct worker *)data)->clients);
}

static void mirror_closed_cb(void *data)
{
    port_closed(data, &((struct worker *)data)->mirror);
}

static void authorities_closed_cb(void *data)
{
    port_closed(data, &((struct worker *)data)->authorities);
}

static void internal_closed_cb(void *data)
{
    port_closed(data, &((struct worker *)data)->internal);
}

static void port_close(struct worker *worker, struct http_listener *port,
                       void (*closed_cb)(void *data))
{
    if (port != NULL && !http_listener_is_closing(port)) {
        worker->closing++;
        http_listener_close(port, worker->drain_deadline_ms - uv_now(&worker->loop), closed_cb,
                            worker);
    }
}

static void close_client_ports(struct worker *worker)
{
    port_close(worker, worker->clients, clients_closed_cb);
    port_close(worker, worker->mirror, mirror_closed_cb);
    port_close(worker, worker->authorities, authorities_closed_cb);
}

/* Give requests other than transfers at least this much more time, within drain_ms. */
static void allow_requests(struct worker *worker, uint64_t wanted_ms)
{
    uint64_t until_ms = uv_now(&worker->loop) +
                        (wanted_ms < worker->drain_ms ? wanted_ms : worker->drain_ms);

    if (until_ms > worker->drain_deadline_ms) {
        worker->drain_deadline_ms = until_ms;
    }
}

void worker_begin_wait(struct worker *worker, bool keeps_clients)
{
    struct http_listener *ports[] = {worker->clients, worker->mirror, worker->authorities,
                                     worker->internal};

    allow_requests(worker, TRANSFER_STALL_MS);
    for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++) {
        if (ports[i] != NULL) {
            transfers_await(ports[i], worker->drain_ms, keeps_clients);
        }
    }
    if (!keeps_clients) {
        close_client_ports(worker);
    }
}

void worker_count_transfers(struct worker *worker, struct transfers *out)
{
    transfers_count(worker->clients, out);
    transfers_count(worker->mirror, out);
    transfers_count(worker->authorities, out);
    transfers_count(worker->internal, out);
}

static void drain_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, task);

    allow_requests(worker, LAST_REQUESTS_MS);
    close_client_ports(worker);
    port_close(worker, worker->internal, internal_closed_cb);
}

void worker_drain(struct worker *worker, void (*done_cb)(struct worker *worker))
{
    worker->done_cb = done_cb;
    worker->task.run = drain_run;
    mailbox_post(&worker->mailbox, &worker->task);
}

/* --- settle ----------------------------------------------------------------------------------- */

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

static void settle_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, task);

    CHECK(uv_timer_start(&worker->settle_timer, drain_settle_cb, 0, SETTLE_TICK_MS) == 0);
}

void worker_settle(struct worker *worker, void (*done_cb)(struct worker *worker))
{
    worker->done_cb = done_cb;
    worker->task.run = settle_run;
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
