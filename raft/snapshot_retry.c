#include "raft/snapshot_retry.h"

#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/io_snapshot.h"
#include "raft/links/member_name.h"

/* How long a slow machine takes to install a snapshot after its last byte was stored. */
#define RETRY_MS 5000u

/* Values of raft_progress.state, which libraft's header does not name. */
#define PROGRESS_PROBE    0
#define PROGRESS_SNAPSHOT 2

void snapshot_retry(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    uint64_t now = core_now(consensus);

    if (raft->state != RAFT_LEADER) {
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n && i < CONSENSUS_MEMBERS_MAX; i++) {
        struct raft_progress *progress = &raft->leader_state.progress[i];
        uint64_t id = raft->configuration.servers[i].id;
        struct snapshot_wait *wait = &consensus->snapshot_waits[i];

        if (progress->state != PROGRESS_SNAPSHOT || wait->id != id ||
            io_snapshot_is_in_flight(&consensus->io, id)) {
            *wait = (struct snapshot_wait){.id = id, .since_ms = now};
        } else if (now - wait->since_ms >= RETRY_MS) {
            LOG_WARN("%s has not confirmed its snapshot: retrying",
                     member_name(&consensus->io.names, id).text);
            progress->state = PROGRESS_PROBE;
            progress->snapshot_index = 0;
        }
    }
}
