#include "node/api/service/service.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/turn.h"
#include "base/turn_record.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/http/waits.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/table.h"

#include <inttypes.h>

#define QUOTAS "caisson_quotas"
#define FULL   "caisson_quotas_nearly_full"

#define LONGEST "caisson_loop_longest_turn_seconds"
#define TURNS   "caisson_loop_turn_seconds"

#define WAITING "caisson_background_waiting_jobs"
#define REFUSED "caisson_background_refused_jobs_total"
#define DROPPED "caisson_background_dropped_jobs_total"
#define IN_LINE "caisson_http_waiting_requests"

static void print_longest(const char *loop, const struct turn_record *record, struct buffer *out)
{
    struct turn_share turn = turn_record_longest(record, uv_hrtime());
    char cause[TURN_TEXT_MAX];

    turn_cause_format(turn.cause, cause);
    buffer_print(out, LONGEST "{loop=\"%s\",cause=\"%s\"} %.6f\n", loop, cause,
                 (double)turn.ns / 1e9);
}

static void print_histogram(const char *loop, const struct turn_record *record, struct buffer *out)
{
    uint64_t n = 0;

    for (size_t i = 0; i < TURN_BUCKETS; i++) {
        n += record->buckets[i];
        buffer_print(out, TURNS "_bucket{loop=\"%s\",le=\"%g\"} %" PRIu64 "\n", loop,
                     turn_buckets_ms[i] / 1e3, n);
    }
    buffer_print(out, TURNS "_bucket{loop=\"%s\",le=\"+Inf\"} %" PRIu64 "\n", loop, record->count);
    buffer_print(out, TURNS "_sum{loop=\"%s\"} %.6f\n", loop, (double)record->sum_ns / 1e9);
    buffer_print(out, TURNS "_count{loop=\"%s\"} %" PRIu64 "\n", loop, record->count);
}

static void loop_metrics(struct buffer *out)
{
    buffer_append_string(out, "# HELP " LONGEST " Longest turn of the event loop in the last one "
                              "to two minutes, and its main cause.\n# TYPE " LONGEST " gauge\n");
    turn_each_loop(print_longest, out);
    buffer_append_string(out, "# HELP " TURNS " Time that the event loop worked between two polls."
                              "\n# TYPE " TURNS " histogram\n");
    turn_each_loop(print_histogram, out);
}

static void background_metrics(struct buffer *out)
{
    struct background_counts counts = background_count();

    buffer_append_string(out, "# HELP " WAITING " Jobs that wait for a background thread or for "
                              "memory.\n# TYPE " WAITING " gauge\n");
    buffer_print(out, WAITING "{queue=\"reads\"} %zu\n", counts.waiting_reads);
    buffer_print(out, WAITING "{queue=\"writes\"} %zu\n", counts.waiting_writes);
    buffer_print(out, WAITING "{queue=\"memory\"} %zu\n", counts.waiting_claims);
    buffer_append_string(out, "# HELP " REFUSED " Long reads that were refused because too many "
                              "were waiting.\n# TYPE " REFUSED " counter\n");
    buffer_print(out, REFUSED "{reason=\"account\"} %" PRIu64 "\n", counts.refused_client);
    buffer_print(out, REFUSED "{reason=\"anonymous\"} %" PRIu64 "\n", counts.refused_visitors);
    buffer_print(out, REFUSED "{reason=\"node\"} %" PRIu64 "\n", counts.refused_total);
    buffer_append_string(out,
                         "# HELP " DROPPED " Long reads that were dropped because their client "
                         "had hung up.\n# TYPE " DROPPED " counter\n");
    buffer_print(out, DROPPED " %" PRIu64 "\n", counts.dropped);
}

static void line_metrics(struct buffer *out)
{
    static const char *const names[WAIT_POOLS] = {[WAIT_BODIES] = "bodies",
                                                  [WAIT_ANSWERS] = "responses",
                                                  [WAIT_LONG_READS] = "long_reads",
                                                  [WAIT_BLOBS] = "blobs",
                                                  [WAIT_BUCKET_TESTS] = "bucket_tests"};

    buffer_append_string(out, "# HELP " IN_LINE " Requests that wait because a limit is reached.\n"
                              "# TYPE " IN_LINE " gauge\n");
    for (enum wait_pool pool = 0; pool < WAIT_POOLS; pool++) {
        buffer_print(out, IN_LINE "{limit=\"%s\"} %zu\n", names[pool], waits_count(pool));
    }
}

static bool is_nearly_used(uint64_t used, uint64_t most)
{
    return most != QUOTA_NONE && most > 0 && used >= most - most / 10;
}

void service_metrics(struct worker *worker, struct buffer *out)
{
    uint64_t n = 0, n_full = 0;
    struct quota quota;
    struct bytes glob;
    struct catalog_txn txn;

    traffic_print(worker->traffic, out);
    loop_metrics(out);
    background_metrics(out);
    line_metrics(out);
    catalog_read(worker->catalog, &txn);
    QUOTA_FOR_EACH (glob, quota, &txn) {
        n++;
        /* Limits only apply to content that manifests refer to. */
        n_full += is_nearly_used(quota.used.bytes - quota.used.unnamed, quota.max_bytes) ||
                  is_nearly_used(quota.used.tags, quota.max_tags);
    }
    catalog_read_end(&txn);
    buffer_print(out,
                 "# HELP " QUOTAS " Quotas that are set.\n# TYPE " QUOTAS " gauge\n" QUOTAS
                 " %" PRIu64 "\n",
                 n);
    buffer_print(out,
                 "# HELP " FULL " Quotas that are at least 90 percent used.\n# TYPE " FULL
                 " gauge\n" FULL " %" PRIu64 "\n",
                 n_full);
}
