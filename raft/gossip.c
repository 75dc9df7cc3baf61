#include "raft/gossip.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/pack.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/divergence.h"
#include "raft/exclusion.h"
#include "raft/health.h"
#include "raft/links/frame.h"
#include "raft/links/member_name.h"
#include "raft/links/transport.h"
#include "raft/peer_message.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

/* The body of a FRAME_STATE: peer_message with number: wall clock, term, index: last index, and
 * bytes: [commit, applied, snapshot, log bytes, snapshot bytes, free, total, [id, mark, ...],
 * [index, state hash, ...], note, is leaving, time of a slow sync, kept free, signs, wants a
 * snapshot, [health, disk's wait, [heard id, ...], has a report, its age, troubles, [reached id,
 * ...]], age of its state, and its link_fault as member, port, error]. Later versions append to the
 * outer array. */
constexpr unsigned STATE_FIELDS = 20;
/* A known health is sent as its enum member_health plus 1. */
constexpr unsigned HEALTH_FIELDS = 7;
constexpr unsigned STATE_SIZE = 4096;

static struct gossip_state *find(struct gossip *gossip, uint64_t id)
{
    for (size_t i = 0; i < GOSSIP_STATES_MAX; i++) {
        if (gossip->members[i].id == id) {
            return &gossip->members[i];
        }
    }
    return NULL;
}

/* Find or add the state of a member; NULL: no room. */
static struct gossip_state *find_or_add(struct consensus *consensus, uint64_t id)
{
    struct gossip *gossip = &consensus->gossip;
    struct gossip_state *state = find(gossip, id);

    if (state == NULL) {
        state = find(gossip, 0);
    }
    for (size_t i = 0; state == NULL && i < GOSSIP_STATES_MAX; i++) {
        if (core_server(consensus, gossip->members[i].id) == NULL) {
            state = &gossip->members[i];
        }
    }
    if (state != NULL && state->id != id) {
        *state = (struct gossip_state){.id = id};
    }
    return state;
}

/* --- marks ------------------------------------------------------------------------------------ */

static void raise_mark(struct consensus *consensus, uint64_t id, uint64_t index)
{
    struct gossip_state *state = id == 0 ? NULL : find_or_add(consensus, id);

    if (state != NULL && index > state->mark) {
        state->mark = index;
    }
}

static void look_at_marks(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;

    if (raft->state != RAFT_LEADER) {
        /* libraft's leader commits only entries that it has stored itself. */
        raise_mark(consensus, core_leader(consensus), raft->commit_index);
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_index match = raft->leader_state.progress[i].match_index;

        if (raft->configuration.servers[i].id != consensus->id) {
            raise_mark(consensus, raft->configuration.servers[i].id,
                       match < raft->commit_index ? match : raft->commit_index);
        }
    }
}

static void check_own_mark(struct consensus *consensus, uint64_t from, uint64_t mark)
{
    uint64_t last = raft_last_index(&consensus->raft);

    if (mark > last) {
        exclusion_stop(consensus, EXCLUSION_REVERTED,
                       "this data directory was rolled back: %s knows that entry %" PRIu64
                       " was stored here, but the log ends at %" PRIu64
                       ". It has lost entries that it promised to keep, so it must not vote",
                       member_name(&consensus->io.names, from).text, mark, last);
    }
}

/* --- sending ---------------------------------------------------------------------------------- */

static void pack_marks(const struct consensus *consensus, struct buffer *out)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    const struct gossip_state *known[CONSENSUS_MEMBERS_MAX];
    size_t n = 0;

    for (unsigned i = 0; i < configuration->n && n < CONSENSUS_MEMBERS_MAX; i++) {
        const struct gossip_state *state = gossip_of(consensus, configuration->servers[i].id);

        if (state != NULL && state->mark > 0) {
            known[n++] = state;
        }
    }
    pack_array(out, 2 * n);
    for (size_t i = 0; i < n; i++) {
        pack_uint(out, known[i]->id);
        pack_uint(out, known[i]->mark);
    }
}

void gossip_own_links(struct consensus *consensus, struct gossip_links *out)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;

    out->n_heard = 0;
    for (unsigned i = 0; i < configuration->n && i < CONSENSUS_MEMBERS_MAX; i++) {
        if (membership_is_linked(consensus, configuration->servers[i].id)) {
            out->heard[out->n_heard++] = configuration->servers[i].id;
        }
    }
    uv_mutex_lock(&consensus->status_lock);
    out->has_report = consensus->report_ms != 0;
    out->reported_ms_ago = out->has_report ? clock_monotonic_ms() - consensus->report_ms : 0;
    out->report = consensus->report;
    uv_mutex_unlock(&consensus->status_lock);
}

uint64_t gossip_own_current(const struct consensus *consensus)
{
    const struct gossip *gossip = &consensus->gossip;
    int64_t at_ms;

    if (!__atomic_load_n(&gossip->has_current, __ATOMIC_ACQUIRE)) {
        return UINT64_MAX;
    }
    at_ms = __atomic_load_n(&gossip->current_ms, __ATOMIC_RELAXED);
    return (uint64_t)((int64_t)clock_monotonic_ms() - at_ms);
}

static void pack_ids(struct buffer *out, const uint64_t *ids, size_t n)
{
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_uint(out, ids[i]);
    }
}

static void pack_health(const struct consensus *consensus, const struct gossip_links *links,
                        struct buffer *out)
{
    pack_array(out, HEALTH_FIELDS);
    pack_uint(out, consensus->health.own == HEALTH_UNKNOWN ? 0 : consensus->health.own + 1U);
    pack_uint(out, consensus->health.disk_wait_ms);
    pack_ids(out, links->heard, links->n_heard);
    pack_bool(out, links->has_report);
    pack_uint(out, links->reported_ms_ago);
    pack_uint(out, links->report.troubles);
    pack_ids(out, links->report.reached, links->report.n_reached);
}

static void send_state(struct consensus *consensus, uint64_t to, const struct gossip_links *links,
                       uint64_t committed)
{
    const struct gossip *gossip = &consensus->gossip;
    struct raft *raft = &consensus->raft;
    struct peer_message message = {
        .number = clock_wall_ms(), .term = raft->current_term, .index = raft_last_index(raft)};
    struct storage_status disk;
    struct buffer bytes;

    storage_status(consensus->io.storage, &disk);
    buffer_init(&bytes, STATE_SIZE);
    pack_array(&bytes, STATE_FIELDS);
    pack_uint(&bytes, committed);
    pack_uint(&bytes, raft_last_applied(raft));
    pack_uint(&bytes, disk.snapshot_index);
    pack_uint(&bytes, disk.log_bytes);
    pack_uint(&bytes, disk.snapshot_bytes);
    pack_uint(&bytes, gossip->free_bytes);
    pack_uint(&bytes, gossip->total_bytes);
    pack_marks(consensus, &bytes);
    divergence_pack(consensus, &bytes);
    pack_uint(&bytes, __atomic_load_n(&gossip->note, __ATOMIC_RELAXED));
    pack_bool(&bytes, gossip->is_leaving);
    pack_uint(&bytes, disk.sync_p99_us);
    pack_uint(&bytes, gossip->kept_free);
    pack_uint(&bytes, __atomic_load_n(&gossip->signs, __ATOMIC_RELAXED));
    pack_bool(&bytes, consensus->wants_snapshot);
    pack_health(consensus, links, &bytes);
    pack_uint(&bytes, gossip_own_current(consensus));
    pack_uint(&bytes, links->report.fault.member);
    pack_uint(&bytes, links->report.fault.port);
    pack_text(&bytes, links->report.fault.error);
    CHECK(buffer_status(&bytes) == OK);
    message.bytes = buffer_view(&bytes);
    (void)core_send(consensus, to, FRAME_STATE, &message);
    buffer_release(&bytes);
}

static void send_state_to_all(struct consensus *consensus, const struct gossip_links *links,
                              uint64_t committed)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id != consensus->id) {
            send_state(consensus, configuration->servers[i].id, links, committed);
        }
    }
}

static void look_at_disk(struct consensus *consensus)
{
    struct gossip *gossip = &consensus->gossip;
    uint64_t borrowed = gossip->borrowed_space != NULL ? gossip->borrowed_space(consensus->data)
                                                       : 0;
    struct statvfs space;

    if (statvfs(consensus->directory, &space) == 0) {
        /* Free bytes are useless without free inodes. */
        gossip->free_bytes = space.f_files > 0 && space.f_favail < DURABLE_FILES_KEPT
                                 ? 0
                                 : (uint64_t)space.f_bavail * space.f_frsize + borrowed;
        gossip->total_bytes = (uint64_t)space.f_blocks * space.f_frsize;
    }
}

/* Even the first message must report the free space: without it, uploads would go to other
 * nodes. */
void gossip_on_link_up(struct consensus *consensus, uint64_t id)
{
    struct gossip_links links; /* Not gossip.told: the next tick must see the change. */

    look_at_disk(consensus);
    look_at_marks(consensus);
    gossip_own_links(consensus, &links);
    send_state(consensus, id, &links, replay_committed(consensus));
}

void gossip_look_at_clock(struct consensus *consensus)
{
    /* Not the loop's time, which is old in a busy turn. */
    consensus->gossip.clock_offset_ms = (int64_t)clock_wall_ms() - (int64_t)clock_monotonic_ms();
}

/* An entry for members that wait for one to take their snapshots. */
static void serve_snapshot_wishes(struct consensus *consensus)
{
    bool is_wanted = consensus->wants_snapshot;

    for (size_t i = 0; i < GOSSIP_STATES_MAX; i++) {
        is_wanted |= consensus->gossip.members[i].wants_snapshot;
        consensus->gossip.members[i].wants_snapshot = false;
    }
    if (is_wanted && core_leads(consensus)) {
        (void)core_barrier(consensus);
    }
}

void gossip_hurry(struct consensus *consensus)
{
    consensus->gossip.due_ms = 0;
}

static bool are_same(const uint64_t *a, size_t n_a, const uint64_t *b, size_t n_b)
{
    return n_a == n_b && memcmp(a, b, n_a * sizeof *a) == 0;
}

/* The cluster's health rests on these, so a change is told at once. */
static bool links_have_changed(struct consensus *consensus)
{
    struct gossip_links before = consensus->gossip.told, *now = &consensus->gossip.told;

    gossip_own_links(consensus, now);
    return now->has_report != before.has_report || now->report.troubles != before.report.troubles ||
           now->report.fault.member != before.report.fault.member ||
           !are_same(now->heard, now->n_heard, before.heard, before.n_heard) ||
           !are_same(now->report.reached, now->report.n_reached, before.report.reached,
                     before.report.n_reached);
}

void gossip_tick(struct consensus *consensus)
{
    struct gossip *gossip = &consensus->gossip;
    uint64_t now = core_now(consensus);

    if (!links_have_changed(consensus) && now < gossip->due_ms) {
        return;
    }
    gossip->due_ms = now + GOSSIP_MS;
    gossip_look_at_clock(consensus);
    look_at_disk(consensus);
    look_at_marks(consensus);
    send_state_to_all(consensus, &gossip->told, replay_committed(consensus));
    divergence_check(consensus);
    serve_snapshot_wishes(consensus);
}

void gossip_while_busy(struct consensus *consensus)
{
    struct gossip_links links;

    gossip_own_links(consensus, &links);
    /* A leader announces a commit only after it has applied the entry. Followers that learned of it
     * here could not apply it yet, and would call themselves behind. */
    send_state_to_all(consensus, &links, raft_last_applied(&consensus->raft));
}

/* --- receiving -------------------------------------------------------------------------------- */

static void take_marks(struct consensus *consensus, uint64_t from, struct unpacker *in)
{
    size_t n = unpack_array(in);

    for (size_t i = 0; i + 1 < n && unpack_status(in) == OK; i += 2) {
        uint64_t id = unpack_uint(in), mark = unpack_uint(in);

        if (unpack_status(in) != OK) {
            return;
        }
        if (id == consensus->id) {
            check_own_mark(consensus, from, mark);
        } else if (core_server(consensus, id) != NULL) {
            raise_mark(consensus, id, mark);
        }
    }
}

static int64_t skew_of(const struct consensus *consensus, uint64_t from, uint64_t wall_ms)
{
    struct transport_peer peer = {.round_trip_us = 0};

    (void)transport_peer(consensus->io.transport, from, &peer);
    return (int64_t)(wall_ms + peer.round_trip_us / 2000) - (int64_t)clock_wall_ms();
}

void consensus_note(struct consensus *consensus, uint64_t note)
{
    __atomic_store_n(&consensus->gossip.note, note, __ATOMIC_RELAXED);
}

void consensus_signs(struct consensus *consensus, uint64_t signs)
{
    __atomic_store_n(&consensus->gossip.signs, signs, __ATOMIC_RELAXED);
}

void consensus_note_current(struct consensus *consensus, uint64_t age_ms)
{
    __atomic_store_n(&consensus->gossip.current_ms, (int64_t)clock_monotonic_ms() - (int64_t)age_ms,
                     __ATOMIC_RELAXED);
    __atomic_store_n(&consensus->gossip.has_current, true, __ATOMIC_RELEASE);
}

void consensus_say_leaving(struct consensus *consensus)
{
    consensus->gossip.is_leaving = true;
    gossip_hurry(consensus);
}

void consensus_report(struct consensus *consensus, const struct member_report *report)
{
    PRE(report->n_reached <= CONSENSUS_MEMBERS_MAX);
    uv_mutex_lock(&consensus->status_lock);
    consensus->report = *report;
    consensus->report_ms = clock_monotonic_ms();
    uv_mutex_unlock(&consensus->status_lock);
}

static bool take_ids(struct unpacker *in, uint64_t ids[CONSENSUS_MEMBERS_MAX], size_t *n)
{
    *n = unpack_array(in);
    if (*n > CONSENSUS_MEMBERS_MAX) {
        return false;
    }
    for (size_t i = 0; i < *n; i++) {
        ids[i] = unpack_uint(in);
    }
    return true;
}

/* False: it is malformed. */
static bool take_health(struct unpacker *in, struct gossip_state *out)
{
    struct gossip_links *links = &out->links;
    uint64_t health;

    if (unpack_array(in) != HEALTH_FIELDS) {
        return false;
    }
    health = unpack_uint(in);
    out->health = health > 0 && health <= HEALTH_N ? (enum member_health)(health - 1)
                                                   : HEALTH_UNKNOWN;
    out->disk_wait_ms = unpack_uint(in);
    if (!take_ids(in, links->heard, &links->n_heard)) {
        return false;
    }
    links->has_report = unpack_bool(in);
    links->reported_ms_ago = unpack_uint(in);
    links->report.troubles = unpack_uint(in);
    return take_ids(in, links->report.reached, &links->report.n_reached);
}

static void take_fault(struct unpacker *in, struct link_fault *out)
{
    struct bytes error;

    out->member = unpack_uint(in);
    out->port = unpack_uint(in);
    error = unpack_string(in, STATE_SIZE);
    snprintf(out->error, sizeof out->error, BYTES_FMT, BYTES_ARG(error));
}

void gossip_heard(struct consensus *consensus, uint64_t from, const struct peer_message *message)
{
    struct gossip_state *state =
        core_server(consensus, from) == NULL ? NULL : find_or_add(consensus, from);
    struct gossip_state heard = {.id = from};
    struct unpacker in;

    unpack_start(&in, message->bytes);
    if (unpack_array(&in) < STATE_FIELDS) {
        return;
    }
    heard.progress.commit_index = unpack_uint(&in);
    heard.progress.applied_index = unpack_uint(&in);
    heard.progress.snapshot_index = unpack_uint(&in);
    heard.progress.log_bytes = unpack_uint(&in);
    heard.progress.snapshot_bytes = unpack_uint(&in);
    heard.free_bytes = unpack_uint(&in);
    heard.total_bytes = unpack_uint(&in);
    /* Even from an unknown sender: this member's log may be too short to know it. */
    take_marks(consensus, from, &in);
    if (unpack_status(&in) != OK || state == NULL || !divergence_unpack(&in, &heard.told)) {
        return;
    }
    heard.note = unpack_uint(&in);
    heard.is_leaving = unpack_bool(&in);
    heard.fsync_p99_us = unpack_uint(&in);
    heard.kept_free = unpack_uint(&in);
    heard.signs = unpack_uint(&in);
    heard.wants_snapshot = unpack_bool(&in);
    if (!take_health(&in, &heard)) {
        return;
    }
    heard.current_ms_ago = unpack_uint(&in);
    take_fault(&in, &heard.links.report.fault);
    if (unpack_status(&in) != OK) {
        return;
    }
    heard.mark = state->mark;
    heard.told.agrees_at = state->told.agrees_at;
    heard.told.differs_at = state->told.differs_at;
    heard.progress.term = message->term;
    heard.progress.last_index = message->index;
    heard.heard_ms = core_now(consensus);
    heard.left_ms = heard.is_leaving ? heard.heard_ms : state->left_ms;
    heard.clock_skew_ms = skew_of(consensus, from, message->number);
    heard.clock_offset_ms = (int64_t)clock_wall_ms() + heard.clock_skew_ms -
                            (int64_t)clock_monotonic_ms();
    *state = heard;
    divergence_check(consensus);
}

const struct gossip_state *gossip_of(const struct consensus *consensus, uint64_t id)
{
    for (size_t i = 0; i < GOSSIP_STATES_MAX; i++) {
        if (consensus->gossip.members[i].id == id) {
            return &consensus->gossip.members[i];
        }
    }
    return NULL;
}
