#include "raft/replay.h"

#include "base/assert.h"
#include "base/clock.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/guard.h"
#include "raft/io.h"
#include "raft/machine.h"

#include <raft.h>
#include <stdio.h>

/* Shorter than a heartbeat interval, and much shorter than an election time-out. */
constexpr unsigned TURN_MS = 40;
/* So few commands are applied without a noticeable delay. */
constexpr unsigned BEHIND_ENTRIES = 512;
constexpr unsigned NOTE_MS = 1000;

/* A function of libraft that its header does not declare: apply up to the commit index. It is for
 * leaders and followers, and returns 0 or an error of the state machine. */
int replicationApply(struct raft *raft);

uint64_t replay_committed(const struct consensus *consensus)
{
    uint64_t known = consensus->raft.commit_index, committed = consensus->replay.committed;

    return committed > known ? committed : known;
}

static bool waits_with_another_term(const struct consensus *consensus, uint64_t index,
                                    uint64_t term)
{
    struct raft *raft = (struct raft *)(uintptr_t)&consensus->raft;

    return index <= consensus->replay.committed && index > raft->log.offset &&
           index <= raft_last_index(raft) && machine_term_of(consensus, index) != term;
}

bool replay_is_contradicted(const struct consensus *consensus,
                            const struct raft_append_entries *request)
{
    uint64_t index = request->prev_log_index;
    bool differs;

    /* A deposed leader may well have other entries. */
    if (consensus->replay.committed <= consensus->raft.commit_index ||
        request->term < consensus->raft.current_term) {
        return false;
    }
    differs = waits_with_another_term(consensus, index, request->prev_log_term);
    for (unsigned i = 0; i < request->n_entries && !differs; i++) {
        differs = waits_with_another_term(consensus, ++index, request->entries[i].term);
    }
    return differs;
}

bool replay_is_behind(const struct consensus *consensus)
{
    /* After a restart the commit index is unknown; assume that most of the log is committed. */
    return raft_last_index((struct raft *)(uintptr_t)&consensus->raft) >
           consensus->raft.last_applied + BEHIND_ENTRIES;
}

/* Such a member leads from its start, and commits its whole log at once. */
static bool is_only_voter(const struct consensus *consensus)
{
    return core_voters(consensus) == 1 && core_is_voter(consensus, consensus->id);
}

void replay_limit(struct consensus *consensus, uint64_t index)
{
    struct raft *raft = &consensus->raft;

    /* A ready leader has applied all entries of earlier terms. */
    if (index >= raft->commit_index || is_only_voter(consensus) ||
        guard_is_ready(&consensus->guard) || clock_monotonic_ms() < core_now(consensus) + TURN_MS) {
        return;
    }
    /* libraft compares the index of every further entry with this one. */
    consensus->replay.committed = replay_committed(consensus);
    raft->commit_index = index;
    core_schedule(consensus);
}

/* A leader only applies when something is committed, so it proposes one entry of its own after
 * another; their callbacks come only at the end. */
static void commit_own_entry(struct consensus *consensus)
{
    struct replay *replay = &consensus->replay;
    struct raft *raft = &consensus->raft;

    if (replay->barrier_term == raft->current_term && replay->barrier > replay->committed) {
        return; /* On its way. */
    }
    if (core_barrier(consensus)) {
        replay->barrier_term = raft->current_term;
        replay->barrier = raft_last_index(raft);
    }
}

/* A follower only applies when the leader sends the commit index: repeat that message. */
static void repeat_commit_index(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    raft_time timer = raft->election_timer_start;
    uint64_t committed = consensus->replay.committed;
    char address[IO_ADDRESS_MAX];
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES,
                                   .server_id = raft->follower_state.current_leader.id,
                                   .server_address = address};

    snprintf(address, sizeof address, "%s", raft->follower_state.current_leader.address);
    message.append_entries.term = raft->current_term;
    message.append_entries.prev_log_index = committed;
    message.append_entries.prev_log_term = machine_term_of(consensus, committed);
    message.append_entries.leader_commit = committed;
    guard_recv_unanswered(&consensus->guard, &message);
    if (raft->state == RAFT_FOLLOWER) {
        raft->election_timer_start = timer; /* The leader itself was not heard. */
    }
}

/* Without a leader: committed entries remain committed under the next one. A candidate applies them
 * as a follower of nobody. The two roles share a union, so its votes must be restored. */
static void apply_known(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    const struct raft before = *raft;

    if (consensus->replay.committed > raft_last_index(raft)) {
        return; /* A leader's snapshot is on its way to the disk. */
    }
    raft->commit_index = consensus->replay.committed;
    raft->state = RAFT_FOLLOWER;
    raft->follower_state.current_leader.id = 0;
    raft->follower_state.current_leader.address = NULL;
    if (replicationApply(raft) != 0) {
        fail_stop("the log cannot be applied: %s", raft_errmsg(raft));
    }
    CHECK(raft->state == RAFT_FOLLOWER);
    raft->state = before.state;
    raft->follower_state = before.follower_state;
}

void replay_begin(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    /* After a clean stop the machine may be ahead of the mark, which is up to a second old. */
    uint64_t known = consensus->machine.applied_index(consensus->machine.data), index, term;

    storage_committed(consensus->io.storage, &index, &term);
    if (index > known && index > raft->commit_index && index <= raft_last_index(raft) &&
        machine_term_of(consensus, index) == term) {
        known = index;
    }
    if (!is_only_voter(consensus) && known > raft->commit_index) {
        consensus->replay.committed = known;
        core_schedule(consensus);
    }
}

void replay_note(struct consensus *consensus)
{
    struct replay *replay = &consensus->replay;
    uint64_t index = replay_committed(consensus), stored = guard_stored_end(&consensus->guard);

    index = index < stored ? index : stored;
    if (core_now(consensus) < replay->due_ms || index <= replay->noted ||
        index <= consensus->raft.log.offset) {
        return;
    }
    replay->due_ms = core_now(consensus) + NOTE_MS;
    replay->noted = index;
    storage_note_committed(consensus->io.storage, index, machine_term_of(consensus, index));
}

void replay_turn(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;

    if (consensus->life != LIFE_RUNNING || consensus->replay.committed <= raft->commit_index) {
        return;
    }
    if (raft->log.offset >= consensus->replay.committed) {
        consensus->replay.committed = 0; /* The leader's snapshot replaced the log up to there. */
    } else if (raft->state == RAFT_LEADER) {
        commit_own_entry(consensus);
    } else if (core_leader(consensus) != 0) {
        repeat_commit_index(consensus);
    } else {
        apply_known(consensus);
    }
}
