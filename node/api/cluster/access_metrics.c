#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/access/access.h"
#include "node/access/directory/directories.h"
#include "node/access/directory_login.h"
#include "node/access/key_ends.h"
#include "node/access/login_counts.h"
#include "node/access/logins.h"
#include "node/access/provider_failures.h"
#include "node/content/upkeep/recheck.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <inttypes.h>

#define SECONDS "caisson_directory_step_seconds"
#define LOGINS  "caisson_source_logins_total"
#define FAILED  "caisson_source_failures_total"
#define AGE     "caisson_directory_recheck_age_seconds"
#define ENDING  "caisson_keys_ending"

static void add_time(void *data, const char *provider, enum lookup_step step, uint64_t n,
                     uint64_t ns)
{
    const char *name = lookup_step_name(step);
    struct buffer *out = data;

    buffer_print(out, SECONDS "_sum{source=\"%s\",step=\"%s\"} %.6f\n", provider, name,
                 (double)ns / 1e9);
    buffer_print(out, SECONDS "_count{source=\"%s\",step=\"%s\"} %" PRIu64 "\n", provider, name, n);
}

static void add_logins(void *data, const char *provider, const char *result, uint64_t n)
{
    buffer_print(data, LOGINS "{source=\"%s\",result=\"%s\"} %" PRIu64 "\n", provider, result, n);
}

static void add_failures(void *data, const char *provider,
                         const struct provider_failure kinds[FAILURE_KINDS])
{
    for (enum failure_kind kind = 0; kind < FAILURE_KINDS; kind++) {
        buffer_print(data, FAILED "{source=\"%s\",kind=\"%s\"} %" PRIu64 "\n", provider,
                     failure_kind_name(kind), kinds[kind].n);
    }
}

static void add_age(void *data, const char *provider, uint64_t age_ms)
{
    buffer_print(data, AGE "{source=\"%s\"} %.3f\n", provider, (double)age_ms / 1e3);
}

/* Only numbers: strangers may read the metrics, and must not learn names. */
static void add_ending_keys(struct worker *worker, struct buffer *out)
{
    uint64_t now_ms = agreed_time_ms(worker);
    struct ending_keys ending;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    ending = ending_keys_count(&txn, now_ms);
    catalog_read_end(&txn);
    buffer_print(out,
                 "# HELP " ENDING
                 " Keys that expire soon, and robots whose key has expired.\n# TYPE " ENDING
                 " gauge\n" ENDING "{owner=\"person\"} %zu\n" ENDING "{owner=\"robot\"} %zu\n",
                 ending.n_people, ending.n_robots);
}

/* Metrics are listed even if no directory is configured, since documentation and alerts refer to
 * them. */
void access_metrics(struct worker *worker, struct buffer *out)
{
    struct directory_logins *external = logins_directory(access_logins(worker->access));

    buffer_append_string(out, "# HELP " SECONDS
                              " Duration of each step of directory queries.\n# TYPE " SECONDS
                              " summary\n");
    directories_times(directory_logins_directories(external), add_time, out);
    buffer_append_string(out, "# HELP " LOGINS " Logins by directory and result.\n"
                              "# TYPE " LOGINS " counter\n");
    login_counts_walk(directory_logins_counts(external), add_logins, out);
    buffer_append_string(out, "# HELP " FAILED " Failures at directories and issuers, by kind.\n"
                              "# TYPE " FAILED " counter\n");
    provider_failures_walk(access_provider_failures(worker->access), add_failures, out);
    buffer_append_string(out, "# HELP " AGE
                              " Time since the leader last refreshed all users.\n# TYPE " AGE
                              " gauge\n");
    recheck_ages(worker->upkeep->recheck, add_age, out);
    add_ending_keys(worker, out);
}
