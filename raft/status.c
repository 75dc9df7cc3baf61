/* The status: made on the loop, read by any thread. */

#include "raft/status.h"

#include "base/clock.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/divergence.h"
#include "raft/gossip.h"
#include "raft/guard.h"
#include "raft/health.h"
#include "raft/io.h"
#include "raft/links/duplicate_member.h"
#include "raft/links/transport.h"
#include "raft/log_clock.h"
#include "raft/membership.h"
#include "raft/pace.h"

#include <stdio.h>
#include <string.h>

const char *consensus_role_name(enum consensus_role role)
{
    switch (role) {
    case ROLE_FOLLOWER:
        return "follower";
    case ROLE_CANDIDATE:
        return "candidate";
    case ROLE_LEADER:
        return "leader";
    case ROLE_LEARNER:
        return "learner";
    default:
        return "stopped";
    }
}

static enum consensus_role role_of(const struct consensus *consensus)
{
    const struct raft_server *self = core_server(consensus, consensus->id);

    switch (consensus->raft.state) {
    case RAFT_LEADER:
        return ROLE_LEADER;
    case RAFT_CANDIDATE:
        return ROLE_CANDIDATE;
    case RAFT_FOLLOWER:
        return self != NULL && self->role == RAFT_VOTER ? ROLE_FOLLOWER : ROLE_LEARNER;
    default:
        return ROLE_STOPPED;
    }
}

/* libraft keeps its entries in a ring, whose back is the place after the last one. */
static uint64_t last_term(const struct raft_log *log)
{
    return log->front == log->back ? log->snapshot.last_term
                                   : log->entries[(log->back + log->size - 1) % log->size].term;
}

/* A leader counts the voters that it hears. The others only check that they hear the leader,
 * because libraft's leader steps down without a majority. */
static bool has_quorum(const struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    size_t n = 0;

    if (consensus->raft.state == RAFT_FOLLOWER) {
        return consensus->leader != 0 && membership_is_reachable(consensus, consensus->leader);
    }
    if (!guard_is_ready(&consensus->guard)) {
        return false;
    }
    for (unsigned i = 0; i < configuration->n; i++) {
        n += configuration->servers[i].role == RAFT_VOTER &&
             membership_is_reachable(consensus, configuration->servers[i].id);
    }
    return n > core_voters(consensus) / 2;
}

static void fill_told(const struct consensus *consensus, struct member_status *out)
{
    const struct gossip_state *state = gossip_of(consensus, out->member.id);

    if (state == NULL || state->heard_ms == 0) {
        return;
    }
    out->has_told = true;
    out->told_ms_ago = core_now(consensus) - state->heard_ms;
    out->progress = state->progress;
    out->free_bytes = state->free_bytes;
    out->total_bytes = state->total_bytes;
    out->kept_free = state->kept_free;
    out->fsync_p99_us = state->fsync_p99_us;
    out->clock_skew_ms = state->clock_skew_ms;
    out->note = state->note;
    out->signs = state->signs;
    if (state->current_ms_ago < INT64_MAX) {
        /* The report itself was under way for up to a round trip. */
        out->current_ms_ago = state->current_ms_ago + out->told_ms_ago + out->round_trip_us / 1000;
    }
    out->is_leaving = state->is_leaving;
    out->left_ms_ago = state->left_ms > 0 ? core_now(consensus) - state->left_ms : UINT64_MAX;
}

static void fill_member(const struct consensus *consensus, unsigned i, struct member_status *out)
{
    const struct raft *raft = &consensus->raft;
    const struct raft_server *server = &raft->configuration.servers[i];
    struct transport_peer peer;

    *out = (struct member_status){
        .heard_ms_ago = UINT64_MAX, .left_ms_ago = UINT64_MAX, .current_ms_ago = UINT64_MAX};
    out->member.id = server->id;
    snprintf(out->member.address, sizeof out->member.address, "%s",
             io_plain_address(server->address));
    out->member.is_nonvoting = membership_is_nonvoting(consensus, server->id);
    out->role = server->role == RAFT_VOTER ? MEMBER_VOTER : MEMBER_LEARNER;
    if (raft->state == RAFT_LEADER) {
        out->match_index = raft->leader_state.progress[i].match_index;
    }
    if (server->id == consensus->id) {
        out->connected = true;
        out->heard_ms_ago = 0;
    } else if (consensus->io.transport != NULL &&
               transport_peer(consensus->io.transport, server->id, &peer)) {
        out->connected = peer.up;
        out->is_one_way = peer.is_one_way;
        snprintf(out->link_error, sizeof out->link_error, "%s", peer.error);
        out->has_twin = duplicate_member_is_running(consensus->io.transport, server->id);
        out->round_trip_us = peer.round_trip_us;
        out->heard_ms_ago = peer.heard_ms_ago;
        fill_told(consensus, out);
    }
}

/* This member's own, from the rest of the status. */
static void fill_self(const struct consensus *consensus, struct consensus_status *status)
{
    for (size_t i = 0; i < status->n_members; i++) {
        struct member_status *self = &status->members[i];

        if (self->member.id == consensus->id) {
            self->has_told = true;
            self->progress = status->progress;
            self->free_bytes = consensus->gossip.free_bytes;
            self->total_bytes = consensus->gossip.total_bytes;
            self->kept_free = consensus->gossip.kept_free;
            self->fsync_p99_us = status->fsync_p99_us;
            self->note = __atomic_load_n(&consensus->gossip.note, __ATOMIC_RELAXED);
            self->signs = __atomic_load_n(&consensus->gossip.signs, __ATOMIC_RELAXED);
            self->current_ms_ago = gossip_own_current(consensus);
            self->is_leaving = consensus->gossip.is_leaving;
        }
    }
}

static uint32_t set_of(const struct consensus_status *status, uint64_t self, const uint64_t *ids,
                       size_t n)
{
    uint32_t set = 0;

    for (size_t i = 0; i < status->n_members; i++) {
        bool is_in = status->members[i].member.id == self;

        for (size_t k = 0; k < n && !is_in; k++) {
            is_in = status->members[i].member.id == ids[k];
        }
        set |= (uint32_t)is_in << i;
    }
    return set;
}

static void fill_health(const struct consensus *consensus, const struct gossip_links *own,
                        const struct consensus_status *status, struct member_status *out)
{
    uint64_t id = out->member.id;
    const struct gossip_links *links = own;

    out->health = health_of(consensus, id);
    if (!health_is_reported(out->health)) {
        return;
    }
    if (id == consensus->id) {
        out->disk_wait_ms = consensus->health.disk_wait_ms;
    } else {
        const struct gossip_state *state = gossip_of(consensus, id);

        links = &state->links;
        out->disk_wait_ms = state->disk_wait_ms;
    }
    out->hears = set_of(status, id, links->heard, links->n_heard);
    if (links->has_report) {
        out->has_report = true;
        out->reported_ms_ago = links->reported_ms_ago + out->told_ms_ago;
        out->troubles = links->report.troubles;
        out->fault = links->report.fault;
        out->reaches = set_of(status, id, links->report.reached, links->report.n_reached);
    }
}

static void fill_disk(const struct consensus *consensus, struct consensus_status *out)
{
    struct storage_status disk;

    storage_status(consensus->io.storage, &disk);
    out->progress.snapshot_index = disk.snapshot_index;
    out->progress.log_bytes = disk.log_bytes;
    out->progress.snapshot_bytes = disk.snapshot_bytes;
    out->fsync_p50_us = disk.sync_p50_us;
    out->fsync_p99_us = disk.sync_p99_us;
    out->fsync_count = disk.syncs;
    out->fsync_sum_us = disk.sync_sum_us;
    memcpy(out->fsync_classes, disk.sync_classes, sizeof out->fsync_classes);
}

void status_publish_with(struct consensus *consensus, const struct gossip_links *own)
{
    struct raft *raft = &consensus->raft;
    struct consensus_status status = {
        .id = consensus->id,
        .leader = consensus->leader,
        .role = role_of(consensus),
        .health = consensus->health.own,
        .progress.term = raft->current_term,
        .progress.commit_index = replay_committed(consensus),
        .progress.applied_index = pace_published(consensus),
        .progress.last_index = raft_last_index(raft),
        .clock_offset_ms = (int64_t)(log_clock_ms(consensus) - core_now(consensus)),
        .elections = consensus->guard.counters.barriers,
        .guard_held = consensus->guard.counters.held,
        .guard_clamped_acks = consensus->guard.counters.clamped_acks,
        .guard_clamped_commits = consensus->guard.counters.clamped_commits,
        .unsaved_bytes = consensus->unsaved_bytes,
        .last_term = last_term(&raft->log),
        .has_quorum = has_quorum(consensus),
        .has_damaged_snapshot = storage_snapshot_is_damaged(consensus->io.storage),
        .has_lost_files = consensus->health.has_lost_files,
        .states_differ = divergence_count(consensus),
    };

    for (unsigned i = 0; i < raft->configuration.n && i < CONSENSUS_MEMBERS_MAX; i++) {
        fill_member(consensus, i, &status.members[status.n_members++]);
    }
    for (size_t i = 0; i < status.n_members; i++) {
        fill_health(consensus, own, &status, &status.members[i]);
    }
    fill_disk(consensus, &status);
    fill_self(consensus, &status);
    uv_mutex_lock(&consensus->status_lock);
    consensus->status = status;
    consensus->status_ms = clock_monotonic_ms();
    uv_mutex_unlock(&consensus->status_lock);
}

void status_publish(struct consensus *consensus)
{
    struct gossip_links own;

    gossip_own_links(consensus, &own);
    status_publish_with(consensus, &own);
}

void status_renew(struct consensus *consensus)
{
    uv_mutex_lock(&consensus->status_lock);
    consensus->status_ms = clock_monotonic_ms();
    uv_mutex_unlock(&consensus->status_lock);
}

/* --- for any thread --------------------------------------------------------------------------- */

/* Readers change nothing but the lock. */
static uv_mutex_t *lock_of(const struct consensus *consensus)
{
    return (uv_mutex_t *)(uintptr_t)&consensus->status_lock;
}

/* A blocked loop cannot say that it is blocked, so the reader does. */
static void mark_stuck(struct consensus_status *status)
{
    status->health = HEALTH_STUCK;
    status->has_quorum = false;
    for (size_t i = 0; i < status->n_members; i++) {
        struct member_status *member = &status->members[i];

        member->health = member->member.id == status->id ? HEALTH_STUCK : HEALTH_UNKNOWN;
        member->disk_wait_ms = member->reported_ms_ago = member->troubles = member->fault.member =
            0;
        member->hears = member->reaches = 0;
        member->has_report = false;
    }
}

void consensus_status(const struct consensus *consensus, struct consensus_status *out)
{
    uint64_t age_ms;

    uv_mutex_lock(lock_of(consensus));
    *out = consensus->status;
    age_ms = clock_monotonic_ms() - consensus->status_ms;
    uv_mutex_unlock(lock_of(consensus));
    if (age_ms > GOSSIP_MS + health_stall_ms(consensus)) {
        mark_stuck(out);
    }
}

bool consensus_avoids(const struct consensus *consensus, uint64_t member)
{
    const struct member_status *told;
    bool is_avoided;

    uv_mutex_lock(lock_of(consensus));
    told = consensus_find_member(&consensus->status, member);
    is_avoided = told != NULL && (health_has_bad_disk(told->health) ||
                                  (told->has_told && told->health == HEALTH_UNKNOWN));
    uv_mutex_unlock(lock_of(consensus));
    return is_avoided;
}

const struct member_status *consensus_find_member(const struct consensus_status *status,
                                                  uint64_t member)
{
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].member.id == member) {
            return &status->members[i];
        }
    }
    return NULL;
}

bool consensus_is_connected(const struct consensus_status *status, uint64_t member)
{
    const struct member_status *found = consensus_find_member(status, member);

    return found != NULL && found->connected;
}
