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

constexpr int CANNOT_STORE = TROUBLE_CANNOT_WRITE | TROUBLE_REPAIR_FULL | TROUBLE_NO_INODES;

/* Returns these members as a set of bits, like those of a member's status. */
static uint32_t set_of(const struct consensus_status *log, const uint64_t *ids, size_t n)
{
    uint32_t set = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        if (members_contain(ids, n, log->members[i].member.id)) {
            set |= 1u << i;
        }
    }
    return set;
}

/* Returns the set of those among these members to which this node has a link. */
static uint32_t linked_set(const struct consensus_status *log, const uint64_t *ids, size_t n)
{
    uint32_t set = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        if (log->members[i].connected && log->members[i].member.id != log->id) {
            set |= 1u << i;
        }
    }
    return set & set_of(log, ids, n);
}

void far_watch_update(struct far_watch *watch, const struct consensus_status *log,
                      const uint64_t *far, size_t n_far, uint64_t now_ms)
{
    uint32_t linked = linked_set(log, far, n_far);

    for (size_t i = 0; i < log->n_members; i++) {
        const struct member_status *member = &log->members[i];
        struct far_straggler *straggler = &watch->members[i];

        if (linked == 0 || ((linked & ~member->reaches) == 0 && member->health != HEALTH_BEHIND)) {
            *straggler = (struct far_straggler){.id = 0};
        } else if (straggler->id != member->member.id) {
            *straggler = (struct far_straggler){.id = member->member.id, .since_ms = now_ms};
        } else {
            straggler->is_overdue = now_ms - straggler->since_ms >= FAR_PATIENCE_MS;
        }
    }
}

bool far_watch_relies_on(const struct far_watch *watch, const struct consensus_status *log,
                         uint64_t id, const struct blob_record *blob)
{
    const struct member_status *member = consensus_find_member(log, id);
    const struct far_straggler *straggler;

    if (member == NULL || !health_is_reported(member->health) ||
        health_has_bad_disk(member->health) || member->is_leaving || !member->has_report ||
        (member->troubles & CANNOT_STORE) != 0 ||
        member->free_bytes <= member->kept_free + blob->size) {
        return false;
    }
    if (member->health != HEALTH_BEHIND &&
        (member->reaches & set_of(log, blob->holders, blob->n_holders)) != 0) {
        return true;
    }
    straggler = &watch->members[member - log->members];
    return linked_set(log, blob->holders, blob->n_holders) != 0 &&
           !(straggler->id == id && straggler->is_overdue);
}

void far_fetch_tick(struct worker *worker, struct far_watch *watch, uint64_t now_ms)
{
    struct consensus_status log;
    struct placement placement;

    placement_here(worker, &placement);
    if (placement.n_far == 0) {
        *watch = (struct far_watch){};
        return;
    }
    control_status(worker->control, &log);
    far_watch_update(watch, &log, placement.far, placement.n_far, now_ms);
}

bool far_fetch_must_wait(struct worker *worker, const struct far_watch *watch,
                         const struct blob_record *blob)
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
    if (!blob->has_object && linked_set(&log, blob->holders, blob->n_holders) == 0) {
        return true;
    }
    /* The members before this one in the order should hold the blob, too. */
    for (size_t i = 0; i < n && rank[i] != self; i++) {
        if (!peers_avoids(worker->peers, rank[i]) &&
            far_watch_relies_on(watch, &log, rank[i], blob)) {
            return true;
        }
    }
    return false;
}
