/* Life of a member, and the turn of the loop.
 *
 *   OPEN --start--> RUNNING --stop--> HANDOVER --done, or time-out--> CLOSING --> CLOSED, freed
 *
 *   workers' commands -> propose.c -> libraft -> guard.c -> io.c -> storage (log thread), transport
 *   committed entries <- machine.c <- libraft
 *
 * libraft is called from three places only: its own raft_io callbacks (which the guard sees first),
 * the turn (uv_check, after each poll) and the timer. Our callers' callbacks run in the turn or the
 * timer, never inside libraft, so they may call anything in raft/consensus.h. */

#include "raft/consensus.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "raft/announce.h"
#include "raft/busy.h"
#include "raft/catch_up.h"
#include "raft/checkpoint.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/exclusion.h"
#include "raft/gossip.h"
#include "raft/guard_io.h"
#include "raft/health.h"
#include "raft/io.h"
#include "raft/io_snapshot.h"
#include "raft/leader_lost.h"
#include "raft/links/frame.h"
#include "raft/links/frame_message.h"
#include "raft/links/member_name.h"
#include "raft/links/transport.h"
#include "raft/machine.h"
#include "raft/membership.h"
#include "raft/pace.h"
#include "raft/peer_message.h"
#include "raft/propose.h"
#include "raft/read_index.h"
#include "raft/shrink.h"
#include "raft/slow_disk.h"
#include "raft/snapshot_alone.h"
#include "raft/snapshot_watch.h"
#include "raft/status.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr unsigned ELECTION_TIMEOUT_MS = 600;
constexpr unsigned HEARTBEAT_MS = 80;
constexpr unsigned SNAPSHOT_THRESHOLD = 16384;
constexpr unsigned SNAPSHOT_TRAILING = 16384;
constexpr unsigned CUT_OFF_MS = 500; /* In addition to the limit of membership_is_reachable(). */
constexpr unsigned ALONE_MS = 10000;
constexpr unsigned CATCH_UP_ROUNDS = 100;
constexpr unsigned CATCH_UP_ROUND_MS = 5000; /* Only a member close to the end becomes a voter. */

/* raft/catch_up.h restarts this time while there is progress. */
constexpr unsigned INSTALL_SNAPSHOT_TIMEOUT_MS = 120000;

/* --- role and leader ------------------------------------------------------------------------- */

static void log_move(const struct consensus *consensus, uint64_t leader)
{
    uint64_t term = consensus->raft.current_term;

    switch (consensus->raft.state) {
    case RAFT_LEADER:
        LOG_INFO("term %" PRIu64 ": this node is the leader, log at %llu", term,
                 (unsigned long long)consensus->raft.last_stored);
        break;
    case RAFT_CANDIDATE:
        LOG_INFO("term %" PRIu64 ": no contact with a leader, starting an election", term);
        break;
    default:
        if (leader != 0) {
            LOG_INFO("term %" PRIu64 ": following %s", term,
                     member_name(&consensus->io.names, leader).text);
        } else {
            LOG_INFO("term %" PRIu64 ": no leader", term);
        }
        break;
    }
}

/* The guard calls this after every event that may have changed libraft's state. */
static void moved(void *data)
{
    struct consensus *consensus = data;
    uint64_t leader = core_leader(consensus);

    core_schedule(consensus);
    if (consensus->raft.state == RAFT_UNAVAILABLE) {
        if (consensus->guard.is_contradicted) {
            exclusion_stop_contradicted(consensus);
        }
        if (consensus->life != LIFE_CLOSING) {
            fail_stop("libraft failed: %s", raft_errmsg(&consensus->raft));
        }
        return;
    }
    if (consensus->state == consensus->raft.state && consensus->leader == leader &&
        consensus->term == consensus->raft.current_term) {
        return;
    }
    log_move(consensus, leader);
    membership_note_leader(consensus, leader);
    if (consensus->term != consensus->raft.current_term) {
        /* A leader that hands over waits for a successor that has begun. */
        gossip_hurry(consensus);
    }
    consensus->state = consensus->raft.state;
    consensus->leader = leader;
    consensus->last_leader = leader != 0 ? leader : consensus->last_leader;
    consensus->term = consensus->raft.current_term;
    consensus->has_moved = true;
}

/* --- from the transport ---------------------------------------------------------------------- */

static struct consensus *consensus_of_io(void *data)
{
    return container_of(data, struct consensus, io);
}

static void transport_message(void *data, struct raft_message *message)
{
    struct consensus *consensus = consensus_of_io(data);

    if ((consensus->life == LIFE_RUNNING || consensus->life == LIFE_HANDOVER) &&
        !consensus->has_seceded) {
        if (message->type == RAFT_IO_APPEND_ENTRIES &&
            replay_is_contradicted(consensus, &message->append_entries)) {
            exclusion_stop_contradicted(consensus);
        }
        io_receive(&consensus->io, message);
    } else {
        frame_release_message(message);
    }
}

static void transport_frame(void *data, uint64_t from, unsigned kind, struct bytes body)
{
    static void (*const handlers[])(struct consensus *, uint64_t, const struct peer_message *) = {
        [FRAME_PROPOSE - FRAME_APPLICATION] = proposals_on_forwarded,
        [FRAME_PROPOSE_RESULT - FRAME_APPLICATION] = proposals_answered,
        [FRAME_READ_INDEX - FRAME_APPLICATION] = reads_asked,
        [FRAME_READ_INDEX_RESULT - FRAME_APPLICATION] = reads_answered,
        [FRAME_CONFIRM - FRAME_APPLICATION] = reads_confirm,
        [FRAME_CONFIRM_RESULT - FRAME_APPLICATION] = reads_confirmed,
        [FRAME_STATE - FRAME_APPLICATION] = gossip_heard,
    };
    struct consensus *consensus = consensus_of_io(data);
    struct peer_message message;
    size_t i = kind - FRAME_APPLICATION;

    if (consensus->life != LIFE_RUNNING || i >= sizeof handlers / sizeof *handlers) {
        return; /* A newer version sent this kind: no answer. */
    }
    if (consensus->has_seceded && kind != FRAME_STATE) {
        return;
    }
    if (peer_message_decode(body, &message) != OK) {
        LOG_WARN("%s sent a %s that cannot be read", member_name(&consensus->io.names, from).text,
                 frame_kind_name(kind));
        return;
    }
    handlers[i](consensus, from, &message);
}

static void transport_link(void *data, uint64_t id, bool up)
{
    struct consensus *consensus = consensus_of_io(data);

    if (up && consensus->life == LIFE_RUNNING) {
        gossip_on_link_up(consensus, id);
    }
    if (up || consensus->life != LIFE_RUNNING) {
        return;
    }
    reads_link_lost(consensus);
    if (id != consensus->leader) {
        return;
    }
    leader_lost(consensus);
    proposals_retry(consensus);
    reads_again(consensus);
}

static void transport_leader_busy(void *data, uint64_t id, uint64_t term)
{
    leader_on_busy(consensus_of_io(data), id, term);
}

static void transport_removed(void *data, uint64_t id)
{
    const struct consensus *consensus = consensus_of_io(data);

    exclusion_stop(consensus, EXCLUSION_DELETED,
                   "%s reports that this node was removed from the cluster, or replaced by another "
                   "node with the same name",
                   member_name(&consensus->io.names, id).text);
}

static void transport_superseded(void *data, uint64_t id)
{
    const struct consensus *consensus = consensus_of_io(data);

    exclusion_stop(consensus, EXCLUSION_CLONED,
                   "this data directory is a copy: %s is connected to another process that runs as "
                   "this node",
                   member_name(&consensus->io.names, id).text);
}

static bool transport_is_retired(void *data, uint64_t id)
{
    const struct consensus *consensus = consensus_of_io(data);

    /* The member must go on while the configuration still counts its vote. */
    return core_server(consensus, id) == NULL && consensus->is_retired != NULL &&
           consensus->is_retired(consensus->data, id);
}

static void space_changed(struct consensus *consensus)
{
    bool is_low = consensus->is_log_full || consensus->is_machine_full;

    if (is_low != consensus->is_low_space) {
        LOG_WARN("%s", is_low ? "no space for the log or the metadata database: transferring "
                                "leadership and rejecting writes"
                              : "there is space for the log and the metadata database again");
        consensus->is_low_space = is_low;
        consensus->low_space_ms = core_now(consensus);
    }
}

static void low_space(void *data, bool is_low)
{
    struct consensus *consensus = data;

    consensus->is_log_full = consensus->guard.is_log_full = is_low;
    space_changed(consensus);
}

static void vote_stored(void *data)
{
    struct consensus *consensus = data;

    election_on_vote_stored(consensus, io_vote_stored(&consensus->io));
}

void consensus_secede(struct consensus *consensus)
{
    consensus->has_seceded = true;
}

void consensus_machine_is_full(struct consensus *consensus, bool is_full)
{
    consensus->is_machine_full = consensus->guard.is_machine_full = is_full;
    space_changed(consensus);
}

/* --- turn and timer -------------------------------------------------------------------------- */

static void finish_handover(struct consensus *consensus);
static void tick(struct consensus *consensus);

/* Runs the ticks that were put off after a busy turn (raft/busy.h). */
static void tick_late(struct consensus *consensus)
{
    if (consensus->life == LIFE_RUNNING) {
        tick(consensus);
    }
    if (consensus->life == LIFE_RUNNING || consensus->life == LIFE_HANDOVER) {
        io_tick(&consensus->io);
    }
}

static void check_cb(uv_check_t *check)
{
    struct consensus *consensus = check->data;

    uv_idle_stop(&consensus->idle);
    if (busy_after_poll(consensus)) {
        tick_late(consensus);
    }
    if (consensus->has_moved) {
        consensus->has_moved = false;
        consensus_publish(consensus);
        proposals_retry(consensus);
        reads_again(consensus);
        status_publish(consensus);
    }
    replay_turn(consensus);
    proposals_turn(consensus);
    if (consensus->life == LIFE_RUNNING) {
        announce_commit(consensus);
    }
    reads_turn(consensus);
    if (consensus->life == LIFE_RUNNING || consensus->life == LIFE_HANDOVER) {
        catch_up_turn(consensus);
    }
    if (consensus->life == LIFE_HANDOVER) {
        finish_handover(consensus);
    }
    busy_end_turn(consensus);
}

/* A member that hears no majority cannot take part in an election either: fail its requests soon,
 * so that clients turn to another one. */
static void check_majority(struct consensus *consensus)
{
    uint64_t now = core_now(consensus);

    if (membership_sees_majority(consensus)) {
        consensus->cut_off_ms = 0;
    } else if (consensus->cut_off_ms == 0) {
        consensus->cut_off_ms = now;
    } else if (now - consensus->cut_off_ms >= CUT_OFF_MS) {
        proposals_cut_off(consensus);
        reads_cut_off(consensus);
    }
}

/* A new member knows no others: it has to wait for the leader. */
static void look_for_first_leader(struct consensus *consensus)
{
    if (core_voters(consensus) > 0 || consensus->leader != 0) {
        consensus->alone_ms = 0;
    } else if (consensus->alone_ms != 0 && core_now(consensus) - consensus->alone_ms >= ALONE_MS) {
        LOG_WARN("no leader has contacted this new node: the other nodes must reach it at %s, and "
                 "`caisson cluster status` there must list it as %016" PRIx64,
                 consensus->address, consensus->id);
        consensus->alone_ms = 0;
    }
}

static void tick(struct consensus *consensus)
{
    pace_tick(consensus);
    health_tick(consensus);
    leader_check_transfers(consensus);
    check_majority(consensus);
    leader_check_search(consensus);
    look_for_first_leader(consensus);
    proposals_tick(consensus);
    reads_tick(consensus);
    membership_tick(consensus);
    gossip_tick(consensus);
    replay_note(consensus);
    leader_check_timeout(consensus);
    election_check_pre_vote(consensus);
    slow_disk_tick(consensus);
    shrink_tick(consensus);
    checkpoint_tick(consensus);
    snapshot_watch_tick(consensus);
    snapshot_alone_tick(consensus);
    status_publish_with(consensus, &consensus->gossip.told);
}

static void timer_cb(uv_timer_t *timer)
{
    struct consensus *consensus = timer->data;

    if (busy_puts_off_tick(consensus) || consensus->life != LIFE_RUNNING) {
        core_schedule(consensus);
        return;
    }
    tick(consensus);
}

/* --- open ------------------------------------------------------------------------------------ */

static unsigned or_default(unsigned value, unsigned otherwise)
{
    return value != 0 ? value : otherwise;
}

/* libraft is not initialised yet, so a half-opened member closes in the background. */
static void storage_dropped_cb(void *data)
{
    struct consensus *consensus = data;

    free(consensus->directory);
    free(consensus);
}

static enum error open_disk_and_network(struct consensus *consensus,
                                        const struct consensus_options *options,
                                        struct storage **storage, struct transport **transport,
                                        struct reason *why)
{
    struct storage_options disk = {
        .loop = options->loop,
        .directory = options->directory,
        .cluster = options->cluster,
        .id = options->id,
        .segment_size = options->segment_size,
        .low_space = low_space,
        .vote_stored = vote_stored,
        .check_content = options->machine.snapshot_check,
        .data = consensus,
    };
    struct transport_options network = {
        .loop = options->loop,
        .id = options->id,
        .cluster = options->cluster,
        .address = options->address,
        .listen = options->listen,
        .places = options->places,
        .n_places = options->n_places,
        .tls = options->tls,
        .names = &consensus->io.names,
        .events = {transport_message, transport_frame, transport_link, transport_leader_busy,
                   transport_removed, transport_superseded},
        .snapshots = io_transport_snapshots(),
        .is_retired = transport_is_retired,
        .data = &consensus->io,
    };
    enum error error = storage_open(&disk, storage, why);

    if (error != OK) {
        storage_dropped_cb(consensus);
        return error;
    }
    error = transport_open(&network, transport, why);
    if (error != OK) {
        storage_close(*storage, storage_dropped_cb, consensus);
    }
    return error;
}

static void set_up_loop(struct consensus *consensus)
{
    uv_check_init(consensus->loop, &consensus->check);
    uv_idle_init(consensus->loop, &consensus->idle);
    uv_timer_init(consensus->loop, &consensus->timer);
    consensus->check.data = consensus;
    consensus->idle.data = consensus;
    consensus->timer.data = consensus;
    pace_init(consensus);
    uv_check_start(&consensus->check, check_cb);
}

static void set_up_raft(struct consensus *consensus, const struct consensus_options *options)
{
    struct raft *raft = &consensus->raft;
    unsigned threshold = or_default(options->snapshot_threshold, SNAPSHOT_THRESHOLD);
    char address[IO_ADDRESS_MAX];

    guard_init(&consensus->guard, &consensus->io.raft_io);
    consensus->guard.moved = moved;
    consensus->guard.data = consensus;
    consensus->fsm = machine_fsm(consensus);
    io_member_address(address, consensus->id, consensus->address);
    CHECK(raft_init(raft, &consensus->guard.io, &consensus->fsm, consensus->id, address) == 0);
    /* Members that count the same entries must not all snapshot at the same one. Some members
     * therefore wait for up to 25% more commands. */
    consensus->snapshot_threshold = threshold + (unsigned)(consensus->id % (threshold / 4 + 1));
    consensus->election_timeout_ms = or_default(options->election_timeout_ms, ELECTION_TIMEOUT_MS);
    consensus->heartbeat_ms = or_default(options->heartbeat_ms, HEARTBEAT_MS);
    raft_set_pre_vote(raft, true);
    raft_set_election_timeout(raft, consensus->election_timeout_ms);
    raft_set_heartbeat_timeout(raft, consensus->heartbeat_ms);
    raft_set_install_snapshot_timeout(raft, INSTALL_SNAPSHOT_TIMEOUT_MS);
    raft_set_snapshot_threshold(raft, consensus->snapshot_threshold);
    consensus->snapshot_trailing = or_default(options->snapshot_trailing, SNAPSHOT_TRAILING);
    raft_set_snapshot_trailing(raft, consensus->snapshot_trailing);
    raft_set_max_catch_up_rounds(raft, CATCH_UP_ROUNDS);
    raft_set_max_catch_up_round_duration(raft, CATCH_UP_ROUND_MS);
}

enum error consensus_open(const struct consensus_options *options, struct consensus **out,
                          struct reason *why)
{
    struct consensus *consensus = memory_zero(sizeof *consensus);
    struct storage *storage;
    struct transport *transport;
    enum error error;

    PRE(options->id != 0 && options->loop != NULL);
    if (!membership_address_fits(options->id, options->address)) {
        free(consensus);
        return fail(why, ERROR_INVALID, "the peer address \"%s\" is too long", options->address);
    }
    consensus->loop = options->loop;
    consensus->id = options->id;
    consensus->machine = options->machine;
    consensus->disk_watch = options->disk_watch;
    consensus->is_retired = options->is_retired;
    consensus->advise = options->advise;
    consensus->data = options->data;
    consensus->gossip.borrowed_space = options->borrowed_space;
    consensus->gossip.kept_free = options->kept_free;
    consensus->directory = memory_string(options->directory);
    consensus->state = RAFT_UNAVAILABLE;
    consensus->busy.limit_ms = BUSY_LIMIT_MS;
    consensus->catch_up.kept_bytes_max = CATCH_UP_KEPT_BYTES;
    error = open_disk_and_network(consensus, options, &storage, &transport, why);
    if (error != OK) {
        return error;
    }
    /* io can wait until now, because nothing has run yet. */
    io_init(&consensus->io, options->loop,
            (struct snapshot_content){options->machine.snapshot_write, NULL});
    consensus->io.storage = storage;
    consensus->io.transport = transport;
    snprintf(consensus->address, sizeof consensus->address, "%s", transport_address(transport));
    proposals_init(&consensus->proposals);
    reads_init(&consensus->reads);
    CHECK(uv_mutex_init(&consensus->status_lock) == 0);
    set_up_loop(consensus);
    set_up_raft(consensus, options);
    status_publish(consensus);
    *out = consensus;
    return OK;
}

enum error consensus_bootstrap(struct consensus *consensus, struct reason *why)
{
    struct raft_configuration configuration;
    char address[IO_ADDRESS_MAX];
    int rv;

    PRE(consensus->life == LIFE_OPEN);
    if (!storage_is_empty(consensus->io.storage)) {
        return fail(why, ERROR_EXISTS, "the log is not empty: a cluster was created here before");
    }
    io_member_address(address, consensus->id, consensus->address);
    raft_configuration_init(&configuration);
    rv = raft_configuration_add(&configuration, consensus->id, address, RAFT_VOTER);
    if (rv == 0) {
        rv = raft_bootstrap(&consensus->raft, &configuration);
    }
    raft_configuration_close(&configuration);
    if (rv != 0) {
        return fail(why, ERROR_IO, "the first configuration cannot be written: %s",
                    raft_strerror(rv));
    }
    LOG_DEBUG("cluster created, node %016" PRIx64 " at %s", consensus->id, consensus->address);
    return OK;
}

/* Every applied entry was logged first. So if the machine is ahead of the log, this member has lost
 * part of its log or snapshots, and with it entries that it had acknowledged. */
static enum error check_machine(const struct consensus *consensus, struct reason *why)
{
    uint64_t applied = consensus->machine.applied_index(consensus->machine.data);
    struct storage_status disk;

    storage_status(consensus->io.storage, &disk);
    if (applied <= disk.last_index) {
        return OK;
    }
    return fail(why, ERROR_CORRUPT,
                "the log ends at index %" PRIu64 ", but %" PRIu64
                " entries were applied here: the log was lost or replaced",
                disk.last_index, applied);
}

enum error consensus_start(struct consensus *consensus, struct reason *why)
{
    enum exclusion exclusion = exclusion_read(consensus->directory, why);
    enum error error;
    int rv;

    PRE(consensus->life == LIFE_OPEN);
    if (exclusion != EXCLUSION_NONE && !exclusion_is_provisional(exclusion)) {
        return ERROR_DENIED;
    }
    error = check_machine(consensus, why);
    if (error != OK) {
        return error;
    }
    consensus->was_damaged = exclusion == EXCLUSION_DAMAGED;
    consensus->life = LIFE_RUNNING;
    consensus->alone_ms = core_now(consensus);
    uv_update_time(consensus->loop);
    gossip_look_at_clock(consensus);
    rv = raft_start(&consensus->raft);
    if (rv != 0) {
        consensus->life = LIFE_OPEN;
        return fail(why, ERROR_CORRUPT, "the log cannot be replayed: %s: %s", raft_strerror(rv),
                    raft_errmsg(&consensus->raft));
    }
    guard_renew_term(&consensus->guard);
    LOG_INFO("log open: entries to %llu, applied to %llu, term %llu, %u members",
             (unsigned long long)raft_last_index(&consensus->raft),
             (unsigned long long)raft_last_applied(&consensus->raft),
             (unsigned long long)consensus->raft.current_term, consensus->raft.configuration.n);
    replay_begin(consensus);
    uv_timer_start(&consensus->timer, timer_cb, consensus->heartbeat_ms, consensus->heartbeat_ms);
    moved(consensus);
    health_tick(consensus);
    membership_tick(consensus);
    status_publish(consensus);
    return OK;
}

enum error consensus_snapshot(struct consensus *consensus)
{
    if (consensus->life != LIFE_RUNNING || consensus->view != NULL || consensus->wants_snapshot) {
        return ERROR_BUSY;
    }
    /* libraft checks the threshold after each entry that it applies: a leader proposes one now, and
     * another member asks for one (raft/gossip.h). Without a leader, see raft/snapshot_alone.h. */
    consensus->wants_snapshot = true;
    raft_set_snapshot_threshold(&consensus->raft, 1);
    if (core_leads(consensus)) {
        (void)core_barrier(consensus);
    }
    return OK;
}

void consensus_want_checkpoint(struct consensus *consensus, uint64_t index)
{
    consensus->checkpoint.wanted = index;
}

/* --- stop ------------------------------------------------------------------------------------ */

static void handle_closed_cb(uv_handle_t *handle)
{
    struct consensus *consensus = handle->data;
    void (*closed_cb)(void *data) = consensus->closed_cb;
    void *data = consensus->closed_data;

    if (--consensus->open_handles > 0) {
        return;
    }
    uv_mutex_destroy(&consensus->status_lock);
    free(consensus->directory);
    free(consensus);
    if (closed_cb != NULL) {
        closed_cb(data);
    }
}

static void raft_closed_cb(struct raft *raft)
{
    struct consensus *consensus = container_of(raft, struct consensus, raft);

    /* Requests that arrived meanwhile. */
    consensus_cancel(consensus);
    machine_forget_results(consensus);
    consensus->life = LIFE_CLOSED;
    consensus->open_handles = 4;
    uv_close((uv_handle_t *)&consensus->pace.timer, handle_closed_cb);
    uv_close((uv_handle_t *)&consensus->check, handle_closed_cb);
    uv_close((uv_handle_t *)&consensus->idle, handle_closed_cb);
    uv_close((uv_handle_t *)&consensus->timer, handle_closed_cb);
}

static void close_raft(struct consensus *consensus)
{
    LOG_INFO("log closed at %llu", (unsigned long long)raft_last_index(&consensus->raft));
    consensus->life = LIFE_CLOSING;
    consensus_cancel(consensus);
    raft_close(&consensus->raft, raft_closed_cb);
}

static void finish_handover(struct consensus *consensus)
{
    bool is_waiting = consensus->raft.state == RAFT_LEADER &&
                      consensus->membership.is_transferring &&
                      core_now(consensus) < consensus->stop_at_ms;

    if (!is_waiting) {
        close_raft(consensus);
    }
}

void consensus_cancel(struct consensus *consensus)
{
    proposals_cancel(consensus);
    reads_cancel(consensus);
}

void consensus_stop(struct consensus *consensus, void (*closed_cb)(void *data), void *data)
{
    bool is_running = consensus->life == LIFE_RUNNING;
    struct reason why;

    PRE(consensus->life == LIFE_OPEN || is_running);
    consensus->closed_cb = closed_cb;
    consensus->closed_data = data;
    consensus->life = LIFE_HANDOVER;
    consensus_publish(consensus);
    consensus->stop_at_ms = core_now(consensus) + consensus->election_timeout_ms;
    if (is_running && consensus->raft.state == RAFT_LEADER && core_voters(consensus) > 1 &&
        consensus_transfer(consensus, 0, &why) != OK) {
        LOG_WARN("stopping as leader: %s", why.text);
    }
    consensus_cancel(consensus);
    /* From the turn: this may be inside a callback of libraft's. */
    core_schedule(consensus);
}
