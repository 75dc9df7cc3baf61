#include "node/content/small_content.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/control/leader_space.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

/* Members keep their log in memory until a snapshot replaces it, and those of a large catalog are
 * rare. */
constexpr unsigned UNSAVED_BYTES_MAX = 64 * 1024 * 1024;

/* Content that has files already takes the other way, which checks them. So does that of
 * repositories which want more copies or zones than the log gives, or only one copy, which needs
 * no round. placement is set if the result is true. */
static bool catalog_takes(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, struct placement *placement)
{
    struct replication_setting setting;
    struct blob_record blob;

    if ((catalog_blob(txn, digest, &blob) == OK && !blob.is_unfiled) ||
        !catalog_unfiled_has_room(txn)) {
        return false;
    }
    catalog_setting(txn, repository, &setting);
    if (catalog_write_quorum(txn, &setting) != UNFILED_COPIES ||
        catalog_log_copies(txn) < UNFILED_COPIES) {
        return false;
    }
    catalog_placement(txn, placement);
    return !placement->needs_two_zones || catalog_log_spans_zones(txn, placement);
}

/* With a full disk or without a quorum, the copies decide whether a push fails, and say why. The
 * log's voters differ from the catalog's while votes change, and both must be enough. */
static bool log_takes(const struct consensus_status *log, const struct placement *placement)
{
    uint64_t voters[CONSENSUS_MEMBERS_MAX];
    size_t n_voters = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        if (member_is_full(&log->members[i]) &&
            placement_count_far(placement, &log->members[i].member.id, 1) == 0) {
            return false;
        }
        if (log->members[i].role == MEMBER_VOTER) {
            voters[n_voters++] = log->members[i].member.id;
        }
    }
    return log->has_quorum && n_voters / 2 + 1 >= UNFILED_COPIES &&
           (!placement->needs_two_zones ||
            placement_majorities_span_zones(placement, voters, n_voters)) &&
           log->unsaved_bytes < UNSAVED_BYTES_MAX;
}

bool small_content_goes_in_log(struct worker *worker, struct bytes repository,
                               const struct digest *digest, size_t size)
{
    struct consensus_status log;
    struct placement placement;
    struct catalog_txn txn;
    struct reason why;
    bool is_taken;

    if (size == 0 || size > UNFILED_SIZE_MAX) {
        return false;
    }
    catalog_read(worker->catalog, &txn);
    is_taken = catalog_takes(&txn, repository, digest, &placement);
    catalog_read_end(&txn);
    if (!is_taken) {
        return false;
    }
    control_status(worker->control, &log);
    return log_takes(&log, &placement) &&
           uploads_check_last_space(worker->content->uploads, &why) == OK;
}
