#include "node/content/last_copy.h"

#include "node/core/control/control.h"
#include "node/core/control/troubles.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

static bool has_its_files(const struct consensus_status *log, uint64_t id)
{
    const struct member_status *member = consensus_find_member(log, id);

    return member != NULL && member->connected && member->has_report &&
           (member->troubles & (TROUBLE_BLOBS_UNCHECKED | TROUBLE_BLOBS_MISSING)) == 0;
}

bool may_be_last_copy(struct worker *worker, const struct digest *digest)
{
    struct consensus_status log;
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_known;

    catalog_read(worker->catalog, &txn);
    is_known = catalog_blob(&txn, digest, &blob) == OK;
    catalog_read_end(&txn);
    if (!is_known || blob.is_replaceable || blob_needs_no_holder(&blob)) {
        return false;
    }
    control_status(worker->control, &log);
    for (size_t i = 0; i < blob.n_holders; i++) {
        if (blob.holders[i] != log.id && has_its_files(&log, blob.holders[i])) {
            return false;
        }
    }
    return true;
}
