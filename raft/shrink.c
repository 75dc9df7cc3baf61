#include "raft/shrink.h"

#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/gossip.h"
#include "raft/heap.h"
#include "raft/machine.h"

#include <raft.h>

static bool has_everybody_applied(struct consensus *consensus, uint64_t idle_ms)
{
    struct raft *raft = &consensus->raft;
    raft_index last = raft_last_index(raft);

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id id = raft->configuration.servers[i].id;
        const struct gossip_state *state = gossip_of(consensus, id);

        if (idle_ms >= SHRINK_LEARNERS_MS && !core_is_voter(consensus, id)) {
            continue;
        }
        if (id != consensus->id && (state == NULL || state->progress.applied_index < last)) {
            return false;
        }
    }
    return raft->last_applied == last;
}

static void give_back(struct consensus *consensus)
{
    struct raft_log *log = &consensus->raft.log;
    raft_index saved = log->snapshot.last_index;

    if (saved > log->offset) {
        machine_note_snapshot(consensus, saved, machine_trailing(consensus, saved, SHRINK_BYTES));
    }
    heap_trim();
    consensus->shrink.is_done = true;
}

void shrink_tick(struct consensus *consensus)
{
    struct shrink *shrink = &consensus->shrink;
    uint64_t now = core_now(consensus);

    if (shrink->since_ms == 0 || shrink->n_commands != consensus->n_commands) {
        *shrink = (struct shrink){.n_commands = consensus->n_commands, .since_ms = now};
    }
    /* put.data: a snapshot is being written or installed. */
    if (shrink->is_done || now - shrink->since_ms < SHRINK_AFTER_MS ||
        consensus->raft.snapshot.put.data != NULL ||
        !has_everybody_applied(consensus, now - shrink->since_ms)) {
        return;
    }
    if (consensus->unsaved_bytes >= SHRINK_BYTES && !consensus->is_low_space) {
        (void)!consensus_snapshot(consensus);
    } else {
        give_back(consensus);
    }
}
