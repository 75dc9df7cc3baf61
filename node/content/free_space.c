#include "node/content/free_space.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/control/leader_space.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/placement.h"

/* Count the other members of the site that reported a full disk. */
static size_t count_full(const struct consensus_status *log, const struct placement *members)
{
    size_t n = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        const struct member_status *member = &log->members[i];

        n += member->member.id != log->id && member_is_full(member) &&
             placement_count_far(members, &member->member.id, 1) == 0;
    }
    return n;
}

enum error upload_pick_member(struct worker *worker, struct bytes repository, uint64_t *member,
                              struct reason *why)
{
    unsigned quorum = replication_setting_of(worker, repository).write_quorum;
    enum error error = uploads_check_space(worker->content->uploads, why);
    struct consensus_status log;
    struct placement members;
    size_t n_full;

    *member = 0;
    placement_now(worker, &members);
    if (members.n == 0) {
        return fail(why, ERROR_UNAVAILABLE,
                    "this node has just started and does not know the cluster's nodes yet");
    }
    control_status(worker->control, &log);
    if (placement_count_far(&members, &log.id, 1) == 1) {
        *member = member_with_most_space(&log, &members, false);
        return *member != 0
                   ? OK
                   : fail(why, ERROR_UNAVAILABLE,
                          "this node is in the standby site, and cannot reach a node of the active "
                          "site that has room for a push: see `caisson status`");
    }
    n_full = count_full(&log, &members) + (error != OK);
    if (error != OK || self_is_stopping(worker->self) || health_has_bad_disk(log.health) ||
        placement_is_witness(&members, log.id) || member_departing(worker) == log.id) {
        *member = member_with_most_space(&log, &members, false);
    }
    if (members.n >= n_full + quorum && (error == OK || *member != 0)) {
        return OK;
    }
    if (error == OK) {
        error = fail(why, ERROR_FULL,
                     "the disks of %zu of the %zu nodes are full, and a push needs %u copies: free "
                     "up space on them (`caisson cluster status` shows which, and `caisson gc run` "
                     "how)",
                     n_full, members.n, quorum);
        uploads_add_note(worker->content->uploads, why);
    }
    return error;
}
