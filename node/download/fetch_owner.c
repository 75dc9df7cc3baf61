#include "node/download/fetch_owner.h"

#include "base/bytes.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

bool member_is_away(struct worker *worker, uint64_t member)
{
    struct consensus_status log;

    /* Without the link, every member of the other site would cost a time-out before it is down. */
    if (!peers_is_down(worker->peers, member) && !peers_is_far(worker->peers, member)) {
        return false;
    }
    control_status(worker->control, &log);
    return !consensus_is_connected(&log, member);
}

size_t fetch_owners(struct worker *worker, unsigned slot, uint64_t out[MEMBERS_MAX])
{
    uint64_t ids[MEMBERS_MAX], self = peers_self(worker->peers);
    size_t n = members_for(worker, slot, ids), n_out = 0;

    for (size_t i = 0; i < n && ids[i] != self; i++) {
        if (!member_is_away(worker, ids[i])) {
            out[n_out++] = ids[i];
        }
    }
    /* If this node is in no list yet, it has just started, and comes last. */
    out[n_out < MEMBERS_MAX ? n_out : MEMBERS_MAX - 1] = self;
    return n_out < MEMBERS_MAX ? n_out + 1 : MEMBERS_MAX;
}

bool keeps_repository(struct worker *worker, const struct consensus_status *log,
                      struct bytes repository)
{
    uint64_t ids[MEMBERS_MAX], self = peers_self(worker->peers);
    struct placement placement;
    size_t n;

    placement_now(worker, &placement);
    if (placement_count_far(&placement, &self, 1) == 1) {
        return false;
    }
    n = placement_rank(&placement, placement_slot(repository), ids);
    for (size_t i = 0; i < n && ids[i] != self; i++) {
        if (consensus_is_connected(log, ids[i])) {
            return false;
        }
    }
    return true;
}

bool keeps_blob(struct worker *worker, const struct digest *digest, unsigned copies)
{
    struct placement placement;

    placement_now(worker, &placement);
    return placement_wants(&placement, placement_slot_of_digest(digest), copies,
                           peers_self(worker->peers));
}
