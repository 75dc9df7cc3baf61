#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/api/cluster/cluster_view.h"
#include "node/api/cluster/job_view.h"
#include "node/api/cluster/lost_changes.h"
#include "node/api/cluster/other_cluster.h"
#include "node/api/cluster/readiness.h"
#include "node/api/cluster/site_view.h"
#include "node/api/cluster/take_over.h"
#include "node/api/service/service.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

/* Liveness, readiness, metrics, and this node's view of the cluster. None of them waits for the
 * log, so that they answer even if the cluster does not. */

static void handle_health(struct exchange *exchange)
{
    exchange_answer(exchange, 200, "text/plain; charset=utf-8", BYTES_LITERAL("ok\n"));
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
    json_object_set_new(answer, "metrics_login",
                        json_boolean(exchange_status_needs_login(exchange)));
    if (other_cluster_warning(readiness_other_cluster(exchange_worker(exchange)->upkeep->readiness),
                              &why)) {
        cluster_add_warning(answer, "other-cluster", json_string(why.text));
    }
    /* Command lines of version 0.8 expect the warnings about the fence to be the last ones. */
    lost_changes_add_warnings(exchange_worker(exchange), answer);
    take_over_add_status(exchange_worker(exchange), answer);
    exchange_answer_json(exchange, 200, answer);
}

static void handle_metrics(struct exchange *exchange)
{
    struct cluster_view view;
    struct buffer text;

    cluster_view_take(exchange_worker(exchange), &view);
    buffer_init(&text, 1u << 24);
    cluster_view_metrics(&view, &text);
    sites_view_metrics(&view.sites, &text);
    service_metrics(exchange_worker(exchange), &text);
    access_metrics(exchange_worker(exchange), &text);
    lease_metrics(exchange_worker(exchange), &text);
    remote_metrics(exchange_worker(exchange), &text);
    webhook_metrics(exchange_worker(exchange), &text);
    bucket_metrics(exchange_worker(exchange), &text);
    job_metrics(exchange_worker(exchange), &text);
    scan_metrics(exchange_worker(exchange), &text);
    exchange_worker(exchange)->upkeep->survey_metrics(exchange_worker(exchange), &text);
    exchange_answer(exchange, 200, "text/plain; version=0.0.4; charset=utf-8", buffer_view(&text));
    buffer_release(&text);
}

const struct route routes_status[] = {
    {HTTP_GET_ | HTTP_HEAD_, "/healthz", ACCESS_PUBLIC, handle_health},
    {HTTP_GET_ | HTTP_HEAD_, "/readyz", ACCESS_PUBLIC, readiness_answer},
    {HTTP_GET_ | HTTP_HEAD_, "/metrics", ACCESS_STATUS, handle_metrics},
    {HTTP_GET_ | HTTP_HEAD_, "/api/v1/cluster", ACCESS_STATUS, handle_cluster},
    {0, NULL, 0, NULL},
};
