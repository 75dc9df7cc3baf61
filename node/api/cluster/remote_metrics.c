#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/remotes/remotes.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

/* All samples of a metric must be together, so the registries are collected first. Names of remotes
 * need no escapes. */
struct registries {
    struct upstream_status items[REMOTES_MAX];
    size_t n;
};

static void visit_registry(void *data, const struct upstream_status *status)
{
    struct registries *registries = data;

    if (registries->n < REMOTES_MAX) {
        registries->items[registries->n++] = *status;
    }
}

static void metric(struct buffer *out, const char *name, const char *type, const char *help,
                   uint64_t value)
{
    metric_heading(out, name, type, help);
    buffer_print(out, "%s %" PRIu64 "\n", name, value);
}

/* --- registries ------------------------------------------------------------------------------- */

static void request_metrics(const struct registries *registries, struct buffer *out)
{
    metric_heading(out, "caisson_remote_requests_total", "counter",
                   "Requests from this node to upstream registries, by kind and result.");
    for (size_t i = 0; i < registries->n; i++) {
        const struct upstream_status *status = &registries->items[i];

        for (unsigned kind = 0; kind < UPSTREAM_KINDS; kind++) {
            for (unsigned result = 0; result < UPSTREAM_RESULTS; result++) {
                if (status->requests[kind][result] > 0) {
                    buffer_print(out,
                                 "caisson_remote_requests_total{remote=\"%s\",kind=\"%s\","
                                 "result=\"%s\"} %" PRIu64 "\n",
                                 status->name, upstream_kind_name((enum upstream_kind)kind),
                                 upstream_result_name((enum upstream_result)result),
                                 status->requests[kind][result]);
                }
            }
        }
    }
}

static void registry_metrics(const struct registries *registries, struct buffer *out)
{
    metric_heading(out, "caisson_remote_up", "gauge",
                   "1 if the last request to the upstream registry succeeded.");
    for (size_t i = 0; i < registries->n; i++) {
        buffer_print(out, "caisson_remote_up{remote=\"%s\"} %d\n", registries->items[i].name,
                     registries->items[i].is_up);
    }
    metric_heading(out, "caisson_remote_queue", "gauge", "Requests waiting for a free connection.");
    for (size_t i = 0; i < registries->n; i++) {
        buffer_print(out, "caisson_remote_queue{remote=\"%s\"} %" PRIu64 "\n",
                     registries->items[i].name, registries->items[i].waiting);
    }
    metric_heading(out, "caisson_remote_limit_remaining", "gauge",
                   "Remaining pulls in the upstream registry's rate limit, if it reports one.");
    for (size_t i = 0; i < registries->n; i++) {
        if (registries->items[i].limit_remaining >= 0) {
            buffer_print(out, "caisson_remote_limit_remaining{remote=\"%s\"} %" PRId64 "\n",
                         registries->items[i].name, registries->items[i].limit_remaining);
        }
    }
    metric_heading(out, "caisson_remote_bytes_total", "counter",
                   "Blob bytes downloaded from the upstream registry.");
    for (size_t i = 0; i < registries->n; i++) {
        buffer_print(out, "caisson_remote_bytes_total{remote=\"%s\"} %" PRIu64 "\n",
                     registries->items[i].name, registries->items[i].bytes);
    }
}

/* --- the catalog ------------------------------------------------------------------------------ */

static void gone_metrics(struct worker *worker, struct buffer *out)
{
    struct remote_record remote;
    struct catalog_txn txn;

    metric_heading(out, "caisson_remote_gone_tags", "gauge",
                   "Cached tags that no longer exist in the upstream registry.");
    catalog_read(worker->catalog, &txn);
    REMOTE_FOR_EACH (remote, &txn) {
        struct gone_tag gone;
        uint64_t n = 0;

        GONE_TAG_FOR_EACH (gone, &txn, remote.name, NULL) {
            n++;
        }
        buffer_print(out, "caisson_remote_gone_tags{remote=\"" BYTES_FMT "\"} %" PRIu64 "\n",
                     BYTES_ARG(remote.name), n);
    }
    catalog_read_end(&txn);
}

/* The lag of a followed cluster is the most that is lost if that cluster fails. */
static void mirror_metrics(struct worker *worker, struct buffer *out)
{
    struct mirror_progress *mirrors = memory_zero_array(MIRRORS_MAX, sizeof *mirrors);
    uint64_t now_ms = agreed_time_ms(worker);
    struct catalog_txn txn;
    size_t n, i;

    catalog_read(worker->catalog, &txn);
    n = catalog_mirror_progress(&txn, mirrors, MIRRORS_MAX);
    catalog_read_end(&txn);
    metric_heading(out, "caisson_mirror_lag_seconds", "gauge",
                   "Maximum age of the mirror's content: the time since the last complete sync.");
    for (i = 0; i < n; i++) {
        buffer_print(out, "caisson_mirror_lag_seconds{mirror=\"%s\"} %" PRIu64 "\n",
                     mirrors[i].name, mirror_lag_s(&mirrors[i], now_ms));
    }
    metric_heading(out, "caisson_mirror_failed", "gauge",
                   "Repositories of the mirror whose last sync failed.");
    for (i = 0; i < n; i++) {
        buffer_print(out, "caisson_mirror_failed{mirror=\"%s\"} %" PRIu64 "\n", mirrors[i].name,
                     mirrors[i].failed);
    }
    metric_heading(out, "caisson_mirror_tags", "gauge", "Tags selected by the mirror.");
    for (i = 0; i < n; i++) {
        buffer_print(out, "caisson_mirror_tags{mirror=\"%s\"} %" PRIu64 "\n", mirrors[i].name,
                     mirrors[i].tags);
    }
    free(mirrors);
}

/* --- all metrics ------------------------------------------------------------------------------ */

void remote_metrics(struct worker *worker, struct buffer *out)
{
    struct registries *registries = memory_zero(sizeof *registries);
    struct remotes_status status;

    upstream_visit(remotes_home(worker->remotes)->upstream, visit_registry, registries);
    request_metrics(registries, out);
    registry_metrics(registries, out);
    free(registries);
    gone_metrics(worker, out);
    mirror_metrics(worker, out);
    remotes_status(worker->remotes, &status);
    metric(out, "caisson_remote_fetches", "gauge", "Blobs that this node is downloading.",
           status.fetches);
    metric(out, "caisson_remote_followers", "gauge",
           "Clients and nodes that are streaming blobs during their download.", status.followers);
    metric(out, "caisson_remote_stale_answers_total", "counter",
           "Cached responses that an upstream registry did not revalidate in time.",
           status.stale_answers);
    metric(out, "caisson_remote_wrong_total", "counter",
           "Downloads whose content did not match the digest.", status.wrong);
    metric(out, "caisson_remote_evicted_images_total", "counter",
           "Cached remote images that this node evicted.", status.evicted);
    metric(out, "caisson_remote_evicted_bytes_total", "counter",
           "Bytes of evicted images, counting one copy of each.", status.evicted_bytes);
}
