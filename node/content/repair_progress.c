#include "node/content/repair_progress.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "node/content/repair.h"
#include "node/content/repair_fetch.h"
#include "node/content/repair_state.h"
#include "node/content/transfer_rate.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>

uint64_t repair_bytes_in_flight(const struct repair *repair, uint64_t *coming)
{
    uint64_t received = 0, size = 0;

    for (size_t i = 0; i < repair->concurrency; i++) {
        received += repair->slots[i].is_busy ? repair->slots[i].fetch.received : 0;
        size += repair->slots[i].is_busy ? repair->slots[i].fetch.size : 0;
    }
    *coming = size > received ? size - received : 0;
    return received;
}

uint64_t repair_move_rate(const struct repair *repair, bool lacks_copies)
{
    uint64_t rate = repair->move_bytes_per_second, most = repair->repairing.bytes_per_second;

    return lacks_copies || rate == 0 || (most > 0 && most < rate) ? most : rate;
}

/* Update the catalog's counts, if they may have changed. */
static void count_catalog(struct repair *repair)
{
    unsigned copies = replication_setting_of(repair->worker, BYTES_NONE).copies;
    struct catalog_txn txn;

    if (repair->counted.copies == copies &&
        repair->counted.index == catalog_applied_index(repair->worker->catalog)) {
        return;
    }
    catalog_read(repair->worker->catalog, &txn);
    catalog_count_share(&txn, peers_self(repair->worker->peers), copies, &repair->share);
    catalog_count_replication(&txn, copies, &repair->replication);
    repair->counted = (struct repair_view){catalog_txn_index(&txn), copies};
    catalog_read_end(&txn);
}

void repair_say_failure(struct repair *repair, const struct repair_fetch *fetch, enum error error)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(&fetch->digest, text);
    if (fetch->write_failure.text[0] != '\0') {
        LOG_WARN("%s could not be stored on this node: %s", text, fetch->write_failure.text);
        repair_note_write_failure(repair, &fetch->digest, &fetch->write_failure);
    } else {
        LOG_WARN("%s could not be fetched from its holders: %s", text, error_text(error));
    }
}

/* Will the filer or the repair try to write the content again? */
static bool is_still_due(struct worker *worker, const struct digest *digest)
{
    unsigned copies = replication_setting_of(worker, BYTES_NONE).copies;
    uint64_t self = peers_self(worker->peers);
    struct placement placement;
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_due = false;

    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &blob) == OK &&
        !members_contain(blob.holders, blob.n_holders, self)) {
        catalog_placement(&txn, &placement);
        is_due = blob.is_unfiled || blob_duty(&placement, &blob, copies, self) != DUTY_NONE;
    }
    catalog_read_end(&txn);
    return is_due;
}

void repair_count(struct repair *repair, uint64_t now)
{
    uint64_t coming, in_flight = repair_bytes_in_flight(repair, &coming), lost_before;
    const struct member_share *share = &repair->share;

    count_catalog(repair);
    /* Other content that still fails says so at its next attempt. */
    if (repair->unwritten.algorithm != 0 && !is_still_due(repair->worker, &repair->unwritten)) {
        repair_note_write_failure(repair, &(struct digest){0}, &(struct reason){""});
    }
    repair->moving.bytes_per_second = repair_move_rate(repair, share->missing.blobs > 0);
    uv_mutex_lock(&repair->lock);
    transfer_rate_add(&repair->rate, now, repair->status.fetched_bytes + in_flight);
    lost_before = repair->status.lost;
    repair->status.missing = share->missing.blobs;
    repair->status.missing_bytes =
        share->missing.bytes > in_flight ? share->missing.bytes - in_flight : 0;
    repair->status.moving = share->moving.blobs;
    repair->status.moving_bytes = share->moving.bytes;
    repair->status.is_full &= share->missing.blobs + share->moving.blobs > 0;
    repair->status.lost = repair->replication.lost;
    repair->status.bytes_per_second = transfer_rate_of(&repair->rate, now);
    uv_mutex_unlock(&repair->lock);
    if (repair->replication.lost > lost_before) {
        LOG_ERROR("%" PRIu64 " blobs have no good copy left on any node: push them again, or bring "
                  "back the disk of a node that had them",
                  repair->replication.lost);
    }
}
