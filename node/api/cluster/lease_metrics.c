#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/lease_holders.h"

#define SILENT "caisson_lease_holders_silent"

void lease_metrics(struct worker *worker, struct buffer *out)
{
    uint64_t now_ms = agreed_time_ms(worker);
    struct lease_holder holder;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(worker->catalog, &txn);
    LEASE_HOLDER_FOR_EACH (holder, &txn) {
        n += lease_holder_is_silent(&txn, &holder, now_ms);
    }
    catalog_read_end(&txn);
    buffer_print(out,
                 "# HELP " SILENT " Holders that have completed no sync for the lifetime of their "
                 "leases.\n# TYPE " SILENT " gauge\n" SILENT " %zu\n",
                 n);
}
