#include "raft/snapshot_alone.h"

#include "base/assert.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/machine.h"

#include <raft.h>

static void put_cb(struct raft_io_snapshot_put *request, int status)
{
    struct consensus *consensus = container_of(request, struct consensus, raft.snapshot.put);
    struct raft *raft = &consensus->raft;
    struct raft_snapshot *pending = &raft->snapshot.pending;

    if (status == 0) {
        machine_note_snapshot(consensus, pending->index, raft->snapshot.trailing);
    }
    CHECK(raft->fsm->snapshot_finalize(raft->fsm, &pending->bufs, &pending->n_bufs) == 0);
    /* The configuration was only borrowed, and the term 0 says that no snapshot is under way. */
    *pending = (struct raft_snapshot){};
    request->data = NULL;
}

static bool would_add_something(const struct consensus *consensus)
{
    struct storage *storage = consensus->io.storage;

    return consensus->raft.last_applied > consensus->raft.log.snapshot.last_index ||
           storage_snapshot_is_damaged(storage) || storage_snapshot_is_lost(storage);
}

void snapshot_alone_tick(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    struct raft_snapshot *pending = &raft->snapshot.pending;
    raft_index index = raft->last_applied;

    /* put.data is also set while the snapshot of a leader is being installed. */
    if (!consensus->wants_snapshot || consensus->leader != 0 || raft->snapshot.put.data != NULL ||
        !would_add_something(consensus) ||
        raft->fsm->snapshot(raft->fsm, &pending->bufs, &pending->n_bufs) != 0) {
        return;
    }
    pending->index = index;
    pending->term = index == raft->log.snapshot.last_index ? raft->log.snapshot.last_term
                                                           : machine_term_of(consensus, index);
    /* The call below copies the configuration before it returns. */
    pending->configuration = raft->configuration;
    pending->configuration_index = raft->configuration_index;
    raft->snapshot.put.data = raft;
    CHECK(raft->io->snapshot_put(raft->io, raft->snapshot.trailing, &raft->snapshot.put, pending,
                                 put_cb) == 0);
}
