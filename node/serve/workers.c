#include "node/serve/workers.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/activity_job.h"
#include "node/access/directory/directories.h"
#include "node/access/directory_failures.h"
#include "node/access/directory_login.h"
#include "node/access/issuers/keys.h"
#include "node/access/logins.h"
#include "node/api/cluster/health_reporter.h"
#include "node/api/cluster/readiness.h"
#include "node/api/content/gc.h"
#include "node/api/lists/stage_state_metrics.h"
#include "node/api/lists/stage_state_verify.h"
#include "node/bucket/bucket.h"
#include "node/bucket/cold.h"
#include "node/cluster/acme/acme.h"
#include "node/cluster/fence_sender.h"
#include "node/content/content.h"
#include "node/content/flusher.h"
#include "node/content/repair.h"
#include "node/content/upkeep/catalog_check.h"
#include "node/content/upkeep/collector.h"
#include "node/content/upkeep/copy_trimmer.h"
#include "node/content/upkeep/file_deleter.h"
#include "node/content/upkeep/file_watch.h"
#include "node/content/upkeep/history_pruner.h"
#include "node/content/upkeep/prover.h"
#include "node/content/upkeep/push_keeper.h"
#include "node/content/upkeep/recheck.h"
#include "node/content/upkeep/reporter.h"
#include "node/content/upkeep/retention_job.h"
#include "node/content/upkeep/scrub.h"
#include "node/content/upkeep/upkeep.h"
#include "node/content/uploads.h"
#include "node/core/config.h"
#include "node/core/control/clock_job.h"
#include "node/core/control/site_link.h"
#include "node/core/log_time.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/peers.h"
#include "node/core/resources.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/from_holders.h"
#include "node/events/sender.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/promoter/promoter.h"
#include "node/registry/public_pull.h"
#include "node/registry/virtual_owner.h"
#include "node/remotes/images/attestations.h"
#include "node/remotes/mirrors/mirrors.h"
#include "node/remotes/remotes.h"
#include "node/scans/queue.h"
#include "node/serve/buffer_limits.h"
#include "node/serve/descriptors.h"
#include "node/serve/private.h"
#include "node/serve/routes.h"
#include "node/serve/state.h"
#include "node/serve/worker_life.h"

#include <stdlib.h>

/* Uploads that a member passes on may stall longer, so that the client's own node ends them. */
constexpr unsigned STALL_MARGIN_MS = 30000;

/* The worker threads, and the background jobs of worker 0. */

constexpr unsigned AUTHORITIES_MAX = 64; /* Connections for each worker. */

/* --- opening ---------------------------------------------------------------------------------- */

static void open_shared(struct node *node)
{
    const struct uploads_options options = {
        .loop = &node->workers[0].loop,
        .blobs = node->blobs,
        .self = node->self.id,
        .name = node->self.name,
        .idle_ms = (uint64_t)node->config->upload_idle_minutes * 60 * 1000,
        .free_min = node->config->free_space_mark,
        .per_actor = node->config->uploads_per_user,
        .bytes_per_actor = node->config->upload_bytes_per_user,
        .total = connection_limits_now(node->n_workers).uploads};
    struct outbound_rules rules;

    outbound_rules_access(node->config, node->catalog, &rules);
    node->access = access_cache_open(node->config->open);
    node->directories = directories_open(node->catalog, &rules, directory_failures_report,
                                         access_provider_failures(node->access));
    node->issuers = issuers_open();
    directory_logins_use(logins_directory(access_logins(node->access)), node->directories);
    node->uploads = uploads_open(&options);
}

static void open_collection(struct node *node)
{
    const struct collector_options collector = {.worker = &node->workers[0],
                                                .interval_ms = node->config->collect_interval_ms,
                                                .rate = node->config->collect_rate};
    const struct file_deleter_options deleter = {.worker = &node->workers[0],
                                                 .interval_ms = node->config->collect_interval_ms,
                                                 .quarantine_days = node->config->quarantine_days};

    log_time_init(&node->log_time);
    node->upkeep.clock = clock_job_open(&node->workers[0]);
    collector_open(&collector, &node->upkeep.collector);
    file_deleter_open(&deleter, &node->upkeep.deleter);
    node->upkeep.push_keeper = push_keeper_open(&node->workers[0]);
    node->upkeep.retention = retention_job_open(&node->workers[0]);
    node->upkeep.pruner = history_pruner_open(&node->workers[0]);
    for (unsigned i = 0; i < node->n_workers; i++) {
        node->workers[i].space_advice = gc_advice;
    }
}

static void open_remotes(struct node *node)
{
    const struct remotes_options options = {.home = &node->workers[0],
                                            .free_min = node->config->free_space_mark};

    node->remotes = remotes_open(&options);
    attestations_open(node->remotes);
    for (unsigned i = 0; i < node->n_workers; i++) {
        node->workers[i].remotes = node->remotes;
    }
}

static void open_tasks(struct node *node)
{
    const struct repair_options options = {.worker = &node->workers[0],
                                           .bytes_per_second = node->config->repair_rate,
                                           .move_bytes_per_second = node->config->rebalance_rate,
                                           .free_min = node->config->free_space_mark};
    struct scrub_options scrub = {.worker = &node->workers[0],
                                  .directory = node->config->data_dir,
                                  .bytes_per_second = node->config->scrub_rate,
                                  .interval_ms = (uint64_t)node->config->scrub_interval_hours *
                                                 3600 * 1000};
    unsigned i;

    node->repair = repair_open(&options);
    node->upkeep.file_watch = file_watch_open(&node->workers[0], node->repair);
    node->flusher = flusher_open(&node->workers[0]);
    node->upkeep.catalog_check = catalog_check_open(&node->workers[0]);
    scrub.repair = node->repair;
    scrub.catalog_check = node->upkeep.catalog_check;
    scrub_open(&scrub, &node->upkeep.scrub);
    open_collection(node);
    open_remotes(node);

    /* The worker's loop does not run yet, so this thread may start it. */
    node->promoter = promoter_start(&node->workers[0]);
    node->upkeep.sender = event_sender_open(&node->workers[0]);
    node->upkeep.scans = scan_queue_open(&node->workers[0]);
    node->upkeep.reporter = reporter_open(&node->workers[0], node->n_workers);
    node->activity_job = activity_job_open(&node->workers[0]);
    node->mirrors = mirrors_open(&node->workers[0]);
    node->acme = acme_open(&node->workers[0]);
    issuers_watch_start(node->issuers, &node->workers[0]);
    node->upkeep.recheck = recheck_open(&node->workers[0], node->directories);
    node->upkeep.trimmer = copy_trimmer_open(&node->workers[0], node->repair);
    node->upkeep.prover = prover_open(&node->workers[0], node->repair);
    node->upkeep.readiness = readiness_open(&node->workers[0]);
    node->upkeep.health_reporter = health_reporter_open(&node->workers[0]);
    node->upkeep.survey = stage_survey_open(&node->workers[0]);
    node->upkeep.survey_metrics = stage_metrics;
    node->verifier = stage_verifier_open(&node->workers[0]);
    node->bucket = bucket_open(&node->workers[0]);
    node->cold = cold_open(&node->workers[0]);
    node->from_holders = downloads_open(&node->workers[0], &holders_origin, NULL, options.free_min,
                                        connection_limits_now(node->n_workers).downloads);
    node->fence = fence_sender_open(&node->workers[0]);
    node->site_link = site_link_open(&node->workers[0], node->config->data_dir);
    for (i = 0; i < node->n_workers; i++) {
        node->workers[i].site_link = node->site_link;
        node->contents[i].repair = node->repair;
        node->contents[i].cold = node->cold;
        node->contents[i].from_holders = node->from_holders;
        node->contents[i].serve_from_holders = from_holders_serve;
        node->workers[i].bucket = node->bucket;
        node->workers[i].upkeep = &node->upkeep;
        node->workers[i].log_time = &node->log_time;
        node->workers[i].drain_ms = (uint64_t)node->config->drain_seconds * 1000;
    }
}

/* Authorities use plain HTTP. */
static enum error open_authorities(const struct node *node, struct worker *worker,
                                   struct reason *why)
{
    struct http_listener_options options = {.address = node->config->acme_listen,
                                            .connections_max = AUTHORITIES_MAX,
                                            .routes = routes_of_authorities};

    return worker_open_authorities(worker, &options, why);
}

static enum error open_worker(struct node *node, struct worker *worker, struct reason *why)
{
    const struct connection_limits limits = connection_limits_now(node->n_workers);
    const struct buffer_limits buffers = buffer_limits_of(memory_available(""), node->n_workers);
    const struct peers_options peers = {.catalog = node->catalog,
                                        .consensus = node->consensus,
                                        .cluster = node->self.cluster,
                                        .self = node->self.id,
                                        .certificate = node_certificate(node),
                                        .key = node_key(node),
                                        .ca = node_ca(node),
                                        .connections_max = limits.requests};
    struct http_listener_options clients = {.address = node->config->listen,
                                            .tls = node->client_tls,
                                            .has_token_login = node->config->token_login,
                                            .has_metrics_login = node->config->metrics_login,
                                            .prefix = node->config->http_prefix,
                                            .origins = node->config->http_cors_origins,
                                            .proxies = node->config->trusted_proxies.items,
                                            .n_proxies = node->config->trusted_proxies.n,
                                            .idle_ms = node->config->http_idle_seconds * 1000ull,
                                            .stall_ms = node->config->upload_stall_seconds *
                                                        1000ull,
                                            .connections_max = limits.clients,
                                            .bodies_max = buffers.bodies,
                                            .answers_max = buffers.answers,
                                            .settle = names_settle,
                                            .ask_upstream = public_pull_ask,
                                            .routes = routes_of_clients};
    struct http_listener_options internal = {.address = node_data_listen(node),
                                             .tls = node->greet_tls,
                                             .is_internal = true,
                                             .has_metrics_login = clients.has_metrics_login,
                                             .stall_ms = clients.stall_ms + STALL_MARGIN_MS,
                                             .connections_max = limits.peers,
                                             .bodies_max = buffers.bodies,
                                             .routes = routes_of_peers};
    enum error error;

    worker->node = node;
    worker->self = &node->self;
    worker->may_be_below_floor = true;
    worker->first = &node->workers[0];
    worker->control = node->control;
    worker->catalog = node->catalog;
    worker->access = node->access;
    worker->issuers = node->issuers;
    worker->traffic = node->traffic;
    worker->content = &node->contents[worker->number];
    worker->content->blobs = node->blobs;
    worker->content->uploads = node->uploads;
    content_open(worker->content, &worker->loop, (unsigned)limits.blobs);
    error = worker_open(worker, &peers, &clients, &internal, why);
    if (error == OK && node->config->mirror_listen[0] != '\0') {
        clients.address = node->config->mirror_listen;
        clients.prefix = NULL;
        error = worker_open_mirror(worker, &clients, why);
    }
    if (error == OK && node->config->acme_listen[0] != '\0') {
        error = open_authorities(node, worker, why);
    }
    return error;
}

/* A node that lets everybody in needs no socket. A full disk, or a file system without sockets,
 * must not keep a node from serving. */
static void open_admin_socket(struct node *node)
{
    const struct config *config = node->config;
    struct reason why;

    if (config->open != OPEN_EVERYBODY &&
        http_listener_add_admin_socket(node->workers[0].clients, config->data_dir, &why) != OK) {
        LOG_WARN(
            "%s; commands on this machine need a login until you fix this and restart the node",
            why.text);
    }
}

enum error node_workers_open(struct node *node, struct reason *why)
{
    enum error error;
    unsigned i;

    CHECK(node->config->workers >= 1 && node->config->workers <= NODE_WORKERS_MAX);
    descriptors_raise();
    node->n_workers = node->config->workers;
    node->workers = memory_zero_array(node->n_workers, sizeof *node->workers);
    node->contents = memory_zero_array(node->n_workers, sizeof *node->contents);
    for (i = 0; i < node->n_workers; i++) {
        worker_init(&node->workers[i], i);
    }
    node->traffic = traffic_open(node->self.name);
    error = traffic_use(node->traffic, node->config, why);
    if (error == OK) {
        error = stream_address_is_free(node->config->listen, why);
    }
    if (error == OK) {
        error = stream_address_is_free(node_data_listen(node), why);
    }
    if (error == OK && node->config->mirror_listen[0] != '\0') {
        error = stream_address_is_free(node->config->mirror_listen, why);
    }
    if (error == OK && node->config->acme_listen[0] != '\0') {
        error = stream_address_is_free(node->config->acme_listen, why);
    }
    if (error == OK) {
        open_shared(node);
    }
    for (i = 0; error == OK && i < node->n_workers; i++) {
        error = open_worker(node, &node->workers[i], why);
    }
    if (error != OK) {
        return error;
    }
    open_admin_socket(node);
    open_tasks(node);
    return OK;
}

void node_workers_start(struct node *node)
{
    for (unsigned i = 0; i < node->n_workers; i++) {
        worker_start(&node->workers[i]);
    }
    LOG_INFO("serving clients on %s%s, peers on %s and %s, with %u worker%s", node->config->listen,
             node->client_tls != NULL ? " (TLS)" : "", node_raft_listen(node),
             node_data_listen(node), node->n_workers, node->n_workers == 1 ? "" : "s");
}

/* --- closing ---------------------------------------------------------------------------------- */

/* The promoter's copies and loads may still arrive, and then find no repair. */
static void forget_repair(struct content *first, void (*closed_cb)(void *data), void *data)
{
    first->repair = NULL;
    closed_cb(data);
}

/* The jobs in the order in which they close: X(function, member of struct node). Each begins to
 * close when the one before it has closed, so until then a job may use those below it. */
#define CLOSING_ORDER(X)                                                                           \
    X(stage_verifier_close, verifier)                                                              \
    X(stage_survey_close, upkeep.survey)                                                           \
    X(health_reporter_close, upkeep.health_reporter)                                               \
    X(readiness_close, upkeep.readiness)                                                           \
    X(site_link_close, site_link)                                                                  \
    X(activity_job_close, activity_job)                                                            \
    X(remotes_close, remotes)                                                                      \
    X(downloads_close, from_holders)                                                               \
    X(cold_close, cold)                                                                            \
    X(bucket_close, bucket)                                                                        \
    X(event_sender_close, upkeep.sender)                                                           \
    X(scan_queue_close, upkeep.scans)                                                              \
    X(reporter_close, upkeep.reporter)                                                             \
    X(recheck_close, upkeep.recheck)                                                               \
    X(copy_trimmer_close, upkeep.trimmer)                                                          \
    X(prover_close, upkeep.prover)                                                                 \
    X(file_deleter_close, upkeep.deleter)                                                          \
    X(history_pruner_close, upkeep.pruner)                                                         \
    X(retention_job_close, upkeep.retention)                                                       \
    X(push_keeper_close, upkeep.push_keeper)                                                       \
    X(collector_close, upkeep.collector)                                                           \
    X(clock_job_close, upkeep.clock)                                                               \
    X(scrub_close, upkeep.scrub)                                                                   \
    X(catalog_check_close, upkeep.catalog_check)                                                   \
    X(file_watch_close, upkeep.file_watch)                                                         \
    X(flusher_close, flusher)                                                                      \
    X(repair_close, repair)                                                                        \
    X(forget_repair, contents)                                                                     \
    X(attestations_close, remotes)                                                                 \
    X(mirrors_close, mirrors)                                                                      \
    X(promoter_stop, promoter)                                                                     \
    X(acme_close, acme)                                                                            \
    X(fence_sender_close, fence)                                                                   \
    X(uploads_close, uploads)

/* The functions take pointers of different types, so the table needs a wrapper for each. */
#define X(function, member)                                                                        \
    static void function##_step(struct node *node, void (*closed_cb)(void *data))                  \
    {                                                                                              \
        function(node->member, closed_cb, node);                                                   \
    }
CLOSING_ORDER(X)
#undef X

static void (*const closing_steps[])(struct node *node, void (*closed_cb)(void *data)) = {
#define X(function, member) function##_step,
    CLOSING_ORDER(X)
#undef X
};

static void close_next(void *data)
{
    struct node *node = data;

    if (node->n_closed_jobs < sizeof closing_steps / sizeof closing_steps[0]) {
        closing_steps[node->n_closed_jobs++](node, close_next);
    } else {
        node->workers[0].done_cb(&node->workers[0]);
    }
}

static void tasks_close_run(struct task *task)
{
    struct worker *worker = container_of(task, struct worker, task);

    issuers_watch_stop(worker->issuers);
    mirrors_stop(worker->node->mirrors);
    close_next(worker->node);
}

void node_tasks_close(struct node *node, void (*done_cb)(struct worker *worker))
{
    struct worker *first = &node->workers[0];

    first->done_cb = done_cb;
    first->task.run = tasks_close_run;
    mailbox_post(&first->mailbox, &first->task);
}

void node_workers_close(struct node *node)
{
    unsigned i;

    for (i = 0; i < node->n_workers; i++) {
        worker_join(&node->workers[i]);
    }
    if (node->remotes != NULL) { /* NULL if the start failed earlier. */
        attestations_release(node->remotes);
        remotes_release(node->remotes);
    }
    if (node->bucket != NULL) {
        cold_release(node->cold);
        bucket_release(node->bucket);
    }
    if (node->upkeep.scans != NULL) {
        scan_queue_release(node->upkeep.scans);
    }
    if (node->upkeep.reporter != NULL) {
        reporter_release(node->upkeep.reporter);
    }
    downloads_release(node->from_holders);
    stage_survey_release(node->upkeep.survey);
    readiness_release(node->upkeep.readiness);
    site_link_release(node->site_link);
    access_cache_close(node->access);
    issuers_close(node->issuers);
    directories_close(node->directories);
    log_time_release(&node->log_time);
    free(node->workers);
    free(node->contents);
}
