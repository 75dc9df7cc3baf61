#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/api/cluster/cluster_view.h"
#include "node/api/cluster/job_view.h"
#include "node/api/cluster/lost_changes.h"
#include "node/api/cluster/other_cluster.h"
#include "node/api/cluster/public_metrics.h"
#include "node/api/cluster/readiness.h"
#include "node/api/cluster/site_view.h"
#include "node/api/cluster/take_over.h"
#include "node/api/readable.h"
#include "node/api/service/service.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

/* Liveness, readiness, metrics, and this node's view of the cluster. None of them waits for the
 * log, so that they answer even if the cluster does not. */

constexpr size_t METRICS_SIZE_MAX = 1u << 24;

static void handle_health(struct exchange *exchange)
{
    exchange_answer(exchange, 200, "text/plain; charset=utf-8", BYTES_LITERAL("ok\n"));
}

/* The health of the cluster is for every account, but the amount of its content is not. */
static void hide_totals(const struct exchange *exchange, json_t *answer)
{
    json_t *bucket = json_object_get(answer, "bucket");

    if (!totals_are_visible(exchange, NULL)) {
        json_object_del(json_object_get(answer, "collection"), "last");
        json_object_del(bucket, "stored_bytes");
        json_object_del(bucket, "dead_bytes");
    }
}

static void handle_cluster(struct exchange *exchange)
{
    json_t *answer, *bucket;
    struct cluster_view view;
    struct reason why;

    cluster_view_take(exchange_worker(exchange), &view);
    answer = cluster_view_json(&view);
    bucket = bucket_view_json(exchange_worker(exchange), &view);
    if (bucket != NULL) {
        json_object_set_new(answer, "bucket", bucket);
    }
    if (view.sites.has_standby) {
        json_object_set_new(answer, "sites", sites_view_json(&view.sites));
    }
    if (other_cluster_warning(readiness_other_cluster(exchange_worker(exchange)->upkeep->readiness),
                              &why)) {
        cluster_add_warning(answer, "other-cluster", json_string(why.text));
    }
    lost_changes_add_warnings(exchange_worker(exchange), answer);
    take_over_add_status(exchange_worker(exchange), answer);
    hide_totals(exchange, answer);
    exchange_answer_json(exchange, 200, answer);
}

/* These have no public metric, and some of them take time or start a count. */
static void write_private_metrics(struct worker *worker, struct buffer *out)
{
    access_metrics(worker, out);
    lease_metrics(worker, out);
    remote_metrics(worker, out);
    webhook_metrics(worker, out);
    bucket_metrics(worker, out);
    scan_metrics(worker, out);
    worker->upkeep->survey_metrics(worker, out);
}

static void handle_metrics(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    bool is_complete = metrics_are_complete_for(exchange);
    struct cluster_view view;
    struct buffer text, public;

    cluster_view_take(worker, &view);
    buffer_init(&text, METRICS_SIZE_MAX);
    buffer_init(&public, METRICS_SIZE_MAX);
    cluster_view_metrics(&view, &text);
    sites_view_metrics(&view.sites, &text);
    service_metrics(worker, &text);
    job_metrics(worker, &text);
    metric_heading(&text, "caisson_metrics_complete", "gauge",
                   "1 if this response has all metrics; that needs a login with audit:**.");
    buffer_print(&text, "caisson_metrics_complete %d\n", is_complete);
    if (is_complete) {
        write_private_metrics(worker, &text);
    } else {
        metrics_append_public(buffer_view(&text), &public);
    }
    exchange_answer(exchange, 200, "text/plain; version=0.0.4; charset=utf-8",
                    buffer_view(is_complete ? &text : &public));
    buffer_release(&public);
    buffer_release(&text);
}

const struct route routes_status[] = {
    {HTTP_GET_ | HTTP_HEAD_, "/healthz", ACCESS_PUBLIC, handle_health},
    {HTTP_GET_ | HTTP_HEAD_, "/readyz", ACCESS_PUBLIC, readiness_answer},
    {HTTP_GET_ | HTTP_HEAD_, "/metrics", ACCESS_STATUS, handle_metrics},
    {HTTP_GET_ | HTTP_HEAD_, "/api/v1/cluster", ACCESS_STATUS, handle_cluster},
    {0, NULL, 0, NULL},
};
