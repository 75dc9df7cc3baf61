#include "node/scans/blob_load.h"

#include "node/http/handler/pull_rule.h"
#include "promotion/reports/scan_report.h"

void scan_blob_load(struct worker *worker, struct manifest_load *load, const struct digest *digest,
                    manifest_load_cb cb)
{
    /* These blobs belong to no repository, so there is no quarantine or link to check. */
    pullable_load_start(worker, load, &(struct pullable){.digest = *digest}, SCAN_REPORT_MAX, cb);
}
