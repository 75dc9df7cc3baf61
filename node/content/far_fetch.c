#include "node/content/far_fetch.h"

#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/control/troubles.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#define CANNOT_STORE (TROUBLE_CANNOT_WRITE | TROUBLE_REPAIR_FULL | TROUBLE_NO_INODES)

/* The holders, as a set of bits like those of a member's status. */
static uint32_t holder_set(const struct consensus_status *log, const struct blob_record *blob)
{
    uint32_t set = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        if (members_contain(blob->holders, blob->n_holders, log->members[i].member.id)) {
            set |= 1u << i;
        }
    }
    return set;
}

static bool can_fetch(const struct consensus_status *log, uint64_t id,
                      const struct blob_record *blob)
{
    const struct member_status *member = consensus_find_member(log, id);

    return member != NULL && health_is_reported(member->health) &&
           !health_is_sick(member->health) && !member->is_leaving && member->has_report &&
           (member->troubles & CANNOT_STORE) == 0 &&
           (member->reaches & holder_set(log, blob)) != 0 &&
           member->free_bytes > member->kept_free + blob->size;
}

static bool reaches_a_holder(const struct consensus_status *log, const struct blob_record *blob)
{
    for (size_t i = 0; i < blob->n_holders; i++) {
        if (blob->holders[i] != log->id && consensus_is_connected(log, blob->holders[i])) {
            return true;
        }
    }
    return false;
}

bool far_fetch_must_wait(struct worker *worker, const struct blob_record *blob)
{
    uint64_t rank[MEMBERS_MAX], self = peers_self(worker->peers);
    struct consensus_status log;
    struct placement placement;
    size_t n;

    placement_here(worker, &placement);
    if (placement_count_far(&placement, blob->holders, blob->n_holders) == 0) {
        return false;
    }
    n = placement_rank(&placement, blob->slot, rank);
    for (size_t i = 0; i < n; i++) {
        if (rank[i] != self && members_contain(blob->holders, blob->n_holders, rank[i]) &&
            !peers_avoids(worker->peers, rank[i])) {
            return false;
        }
    }
    /* The link may be down for days, and each attempt would log a warning and pause the repair. */
    control_status(worker->control, &log);
    if (!blob->has_object && !reaches_a_holder(&log, blob)) {
        return true;
    }
    /* The members before this one in the order should hold the blob, too. */
    for (size_t i = 0; i < n && rank[i] != self; i++) {
        if (!peers_avoids(worker->peers, rank[i]) && can_fetch(&log, rank[i], blob)) {
            return true;
        }
    }
    return false;
}
