#include "node/scans/blob_save.h"

#include "base/assert.h"
#include "base/digest.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/placement.h"

/* NOLINTNEXTLINE(misc-redundant-expression): equal today, but set apart. */
static_assert(SCAN_REPORT_MAX <= REPLICATE_LARGE_MAX, "the blobs are copied from memory");

static void copied_cb(struct replicate *copies, enum error error, const struct reason *why)
{
    struct scan_save *save = container_of(copies, struct scan_save, copies);

    save->blob.claim =
        (struct claim){copies->holders, copies->n_holders, copies->as_of_ms, BYTES_NONE};
    save->cb(save, error, why);
}

void scan_save_start(struct worker *worker, struct scan_save *save, const struct digest *digest,
                     struct bytes content, scan_save_cb cb)
{
    save->blob = (struct scan_blob){
        .digest = *digest, .size = content.size, .slot = placement_slot_of_digest(digest)};
    save->cb = cb;
    replicate_start(worker, &save->copies, BYTES_NONE, &save->blob.digest, content, copied_cb);
}
