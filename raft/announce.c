#include "raft/announce.h"

#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/io.h"
#include "raft/pace.h"

/* The last index that follower i may apply when told: it is on its disk, and committed. */
static raft_index tellable(const struct raft *raft, unsigned i)
{
    raft_index match = raft->leader_state.progress[i].match_index;

    return match < raft->commit_index ? match : raft->commit_index;
}

/* due: tell those who have stored this entry; 0: those whom the pace does not put off. */
static void announce(struct consensus *consensus, raft_index due)
{
    struct raft *raft = &consensus->raft;
    bool is_due = false;

    if (raft->state != RAFT_LEADER || raft->configuration.n > CONSENSUS_MEMBERS_MAX) {
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        struct announced *announced = &consensus->announced[i];
        raft_id id = raft->configuration.servers[i].id;
        raft_index index = tellable(raft, i);

        if (announced->id != id) { /* A member's place changes when one before it leaves. */
            *announced = (struct announced){.id = id};
        }
        if (id != consensus->id && index > announced->index &&
            (due != 0 ? index >= due : !pace_puts_off(consensus, announced->index))) {
            announced->index = index;
            /* libraft's tick sends a heartbeat to a follower that seems to have been sent nothing
             * for a while. */
            raft->leader_state.progress[i].last_send = 0;
            is_due = true;
        }
    }
    if (is_due) {
        io_tick(&consensus->io);
    }
}

void announce_commit(struct consensus *consensus)
{
    if (consensus->raft.commit_index == raft_last_index(&consensus->raft)) {
        announce(consensus, 0);
    }
}

void announce_now(struct consensus *consensus, uint64_t index)
{
    announce(consensus, index);
}
