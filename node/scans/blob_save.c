#include "node/scans/blob_save.h"

#include "base/assert.h"
#include "base/digest.h"
#include "promotion/evidence/scan_blobs.h"
#include "store/catalog/placement.h"
#include "store/catalog/scans/scans.h"

/* NOLINTNEXTLINE(misc-redundant-expression): equal today, but set apart. */
static_assert(SCAN_BLOB_MAX <= REPLICATE_LARGE_MAX, "the blobs are copied from memory");

static struct scan_blob blob_of(struct bytes content)
{
    struct scan_blob blob = {.size = content.size};

    if (content.size > 0) {
        digest_of(DIGEST_SHA256, content, &blob.digest);
        blob.slot = placement_slot_of_digest(&blob.digest);
    }
    return blob;
}

enum error scan_save_prepare(struct scan_save *save, const json_t *details, struct bytes installed)
{
    buffer_init(&save->summary, SCAN_DETAILS_MAX);
    buffer_init(&save->findings, SCAN_BLOB_MAX);
    buffer_init(&save->names, SCAN_BLOB_MAX);
    scan_blobs_split(details, &save->findings, &save->summary);
    buffer_append(&save->names, installed);
    if (buffer_status(&save->summary) != OK || buffer_status(&save->findings) != OK ||
        buffer_status(&save->names) != OK) {
        return ERROR_TOO_LARGE;
    }
    save->blobs.findings = blob_of(buffer_view(&save->findings));
    save->blobs.names = blob_of(buffer_view(&save->names));
    return OK;
}

static struct claim claim_of(const struct replicate *copies)
{
    return (struct claim){copies->holders, copies->n_holders, copies->as_of_ms, BYTES_NONE};
}

static void names_saved_cb(struct replicate *copies, enum error error, const struct reason *why)
{
    struct scan_save *save = container_of(copies, struct scan_save, names_copies);

    save->blobs.names.claim = claim_of(copies);
    save->cb(save, error, why);
}

static void findings_saved_cb(struct replicate *copies, enum error error, const struct reason *why)
{
    struct scan_save *save = container_of(copies, struct scan_save, findings_copies);

    save->blobs.findings.claim = claim_of(copies);
    if (error != OK || save->names.size == 0) {
        save->cb(save, error, why);
        return;
    }
    replicate_start(save->worker, &save->names_copies, BYTES_NONE, &save->blobs.names.digest,
                    buffer_view(&save->names), names_saved_cb);
}

void scan_save_start(struct worker *worker, struct scan_save *save, scan_save_cb cb)
{
    save->worker = worker;
    save->cb = cb;
    replicate_start(worker, &save->findings_copies, BYTES_NONE, &save->blobs.findings.digest,
                    buffer_view(&save->findings), findings_saved_cb);
}

void scan_save_release(struct scan_save *save)
{
    buffer_release(&save->summary);
    buffer_release(&save->findings);
    buffer_release(&save->names);
}
