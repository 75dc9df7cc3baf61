#include "raft/leader_lost.h"

#include "base/log.h"
#include "raft/core.h"
#include "raft/links/transport.h"
#include "raft/links/transport_peers.h"
#include "raft/replay.h"

#include <raft.h>

/* Heartbeats between the turns of two voters: the time of an election on a slow disk. */
constexpr int PLACE_HEARTBEATS = 3;
/* After this time without a majority or a leader, the others may have moved. */
constexpr unsigned LOST_MS = 5000;
/* How long a vote may take on the others' disks, as a multiple of the time it took here. */
constexpr int VOTE_TIMES = 2;
/* A disk that took longer had a hang, which says nothing about the others. */
constexpr unsigned VOTE_MS_MAX = 10000;

/* The number of voters before this member, without the last leader; false: it is not a voter. */
static bool place_of(const struct consensus *consensus, unsigned *place)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;

    *place = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->id == consensus->id) {
            return server->role == RAFT_VOTER;
        }
        *place += server->role == RAFT_VOTER && server->id != consensus->last_leader;
    }
    return false;
}

void leader_lost(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    unsigned place;
    raft_time waited;

    if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0 ||
        !place_of(consensus, &place)) {
        return;
    }
    if (replay_is_behind(consensus)) { /* As a leader, it would first have to catch up. */
        place += (unsigned)core_voters(consensus) - 1;
    }
    LOG_INFO("term %llu: lost the connection to the leader; this node is number %u in line to "
             "start an election",
             (unsigned long long)raft->current_term, place);
    consensus->lost_ms = core_now(consensus);
    waited = consensus->lost_ms - raft->election_timer_start;
    raft->follower_state.current_leader.id = 0;
    if (raft->follower_state.randomized_election_timeout >
        waited + place * PLACE_HEARTBEATS * consensus->heartbeat_ms) {
        raft->follower_state.randomized_election_timeout =
            (unsigned)waited + place * PLACE_HEARTBEATS * consensus->heartbeat_ms;
    }
}

void election_on_vote_stored(struct consensus *consensus, uint64_t took_ms)
{
    struct raft *raft = &consensus->raft;
    uint64_t now = core_now(consensus), start = raft->election_timer_start + took_ms;

    raft->election_timer_start = start < now ? start : now;
    if (raft->state == RAFT_CANDIDATE && !raft->candidate_state.in_pre_vote) {
        raft->candidate_state.randomized_election_timeout +=
            (unsigned)(VOTE_TIMES * (took_ms < VOTE_MS_MAX ? took_ms : VOTE_MS_MAX));
    }
}

/* If this member follows the member id, restarts the election timer as a heartbeat does. */
static void note_sign_of_life(struct consensus *consensus, uint64_t id)
{
    struct raft *raft = &consensus->raft;

    if (raft->state == RAFT_FOLLOWER && id == raft->follower_state.current_leader.id) {
        raft->election_timer_start = consensus->guard.heard = core_now(consensus);
    }
}

void leader_check_transfers(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    uint64_t lately_ms = consensus->election_timeout_ms / 2;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        uint64_t id = raft->configuration.servers[i].id;
        struct transport_peer peer;

        if (!transport_peer(consensus->io.transport, id, &peer) || !peer.up) {
            continue;
        }
        if (raft->state == RAFT_LEADER && peer.taking_ms_ago <= lately_ms) {
            raft->leader_state.progress[i].recent_recv = true;
        } else if (peer.giving_ms_ago <= lately_ms) {
            note_sign_of_life(consensus, id);
        }
    }
}

void leader_on_busy(struct consensus *consensus, uint64_t id, uint64_t term)
{
    if (term == consensus->raft.current_term) {
        note_sign_of_life(consensus, id);
    }
}

void election_check_pre_vote(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    unsigned limit_ms = consensus->heartbeat_ms;

    if (raft->state != RAFT_CANDIDATE || !raft->candidate_state.in_pre_vote) {
        return;
    }
    /* The first attempt may have come before the others noticed: repeat it before the next turn. */
    if (consensus->lost_ms == 0 ||
        raft->election_timer_start > consensus->lost_ms + consensus->heartbeat_ms) {
        limit_ms *= PLACE_HEARTBEATS * ((unsigned)core_voters(consensus) - 1);
    }
    if (raft->candidate_state.randomized_election_timeout > limit_ms) {
        raft->candidate_state.randomized_election_timeout = limit_ms;
    }
}

void leader_check_timeout(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    unsigned place;

    if (raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0 &&
        !place_of(consensus, &place) &&
        raft->io->time(raft->io) - raft->election_timer_start >=
            raft->follower_state.randomized_election_timeout) {
        raft->follower_state.current_leader.id = 0;
    }
}

void leader_check_search(struct consensus *consensus)
{
    uint64_t now = core_now(consensus);

    if (consensus->cut_off_ms == 0 && consensus->leader != 0) {
        consensus->search_ms = 0;
    } else if (consensus->search_ms == 0) {
        consensus->search_ms = now + LOST_MS;
    }
    transport_set_lost(consensus->io.transport,
                       consensus->search_ms != 0 && now >= consensus->search_ms);
}
