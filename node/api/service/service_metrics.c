#include "node/api/service/service.h"

#include "base/bytes.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/table.h"

#include <inttypes.h>

#define QUOTAS "caisson_quotas"
#define FULL   "caisson_quotas_nearly_full"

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
