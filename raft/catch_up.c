/* See catch_up.h. libraft sends no entries to a member whose progress is in the state "snapshot",
 * but still notes its answers. So this file keeps a member in that state, and sends ordinary
 * AppendEntries itself. Members of every version understand them. */

#include "raft/catch_up.h"

#include "base/log.h"
#include "raft/core.h"
#include "raft/guard_io.h"
#include "raft/io.h"
#include "raft/io_snapshot.h"
#include "raft/links/member_name.h"
#include "raft/links/transport.h"
#include "raft/machine.h"
#include "raft/membership.h"

#include <raft.h>

constexpr unsigned ENTRY_OVERHEAD =
    128; /* About what libraft and the allocator add to an entry, in bytes. */
constexpr unsigned PART_BYTES = 256 * 1024; /* A request takes entries until it has this size. */
constexpr unsigned BACKLOG_BYTES = 1024 * 1024;    /* libraft handles a smaller backlog well. */
constexpr unsigned WINDOW_BYTES = 4 * 1024 * 1024; /* Sent and not confirmed: 50 MiB/s at 80 ms. */
constexpr unsigned ASK_MS = 250; /* Between two questions whether a restore has ended. */
constexpr unsigned RESEND_MS = 2000;
/* The leader waits up to half an hour for the member to load the snapshot. A member that restores
 * answers nothing, so it cannot be told from one that is dead. */
constexpr unsigned RESTORING_MS = 1800000;
constexpr unsigned FEEDING_MS = 60000;

/* One member in one turn. */
struct pupil {
    struct consensus *consensus;
    const struct raft_server *server;
    struct raft_progress *progress;
    struct catch_up_member *state;
    uint64_t now, last_index;
};

static uint64_t size_at(const struct consensus *consensus, uint64_t index)
{
    return machine_entry(consensus, index)->buf.len + ENTRY_OVERHEAD;
}

/* Does the log have the term of this index, and all entries after it? */
static bool is_in_log(const struct raft_log *log, uint64_t index)
{
    return index > log->offset || (index != 0 && index == log->snapshot.last_index);
}

/* A leader that has installed a snapshot itself has no entry at its index, and forgets its term at
 * the next snapshot. */
static bool has_entries_after_base(const struct pupil *pupil)
{
    return pupil->state->base >= pupil->consensus->raft.log.offset;
}

/* For base, or a later index. */
static uint64_t term_at(const struct pupil *pupil, uint64_t index)
{
    return index > pupil->consensus->raft.log.offset ? machine_term_of(pupil->consensus, index)
                                                     : pupil->state->base_term;
}

unsigned catch_up_trailing(const struct consensus *consensus, uint64_t index)
{
    const struct catch_up *catch_up = &consensus->catch_up;
    uint64_t first = index + 1;

    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        const struct catch_up_member *state = &catch_up->members[i];
        uint64_t bytes = 0;

        if (state->phase == CATCH_UP_NONE || state->base >= first ||
            state->base < consensus->raft.log.offset) {
            continue;
        }
        for (uint64_t at = index; at > state->base && bytes <= catch_up->kept_bytes_max; at--) {
            bytes += size_at(consensus, at);
        }
        if (bytes <= catch_up->kept_bytes_max) {
            first = state->base;
        }
    }
    return (unsigned)(index + 1 - first);
}

/* --- changes of phase ------------------------------------------------------------------------ */

static void begin(struct pupil *pupil, enum catch_up_phase phase, uint64_t base)
{
    struct raft *raft = &pupil->consensus->raft;
    uint64_t term = base == raft->log.snapshot.last_index ? raft->log.snapshot.last_term
                                                          : term_at(pupil, base);

    *pupil->state = (struct catch_up_member){.id = pupil->server->id,
                                             .phase = phase,
                                             .base = base,
                                             .base_term = term,
                                             .sent = base,
                                             .moved_ms = pupil->now,
                                             .asked_ms = pupil->now};
    /* A snapshot that is being written drops entries when it is finished. */
    if (raft->snapshot.pending.term != 0) {
        unsigned trailing = catch_up_trailing(pupil->consensus, raft->snapshot.pending.index);

        if (trailing > raft->snapshot.trailing) {
            raft_set_snapshot_trailing(raft, trailing);
        }
    }
}

/* libraft ends the state when the member confirms or refuses end_index. */
static void hold(struct pupil *pupil, uint64_t end_index)
{
    pupil->progress->state = PROGRESS_SNAPSHOT;
    pupil->progress->snapshot_index = end_index;
    pupil->progress->snapshot_last_send = pupil->now;
}

static void release(struct pupil *pupil, unsigned short state, uint64_t next_index)
{
    pupil->state->phase = CATCH_UP_NONE;
    pupil->progress->state = state;
    pupil->progress->snapshot_index = 0;
    pupil->progress->next_index = next_index;
}

/* --- the phases ------------------------------------------------------------------------------ */

/* Send the n entries after index, which lie side by side in libraft's ring. False: dropped. */
static bool send_entries(const struct pupil *pupil, uint64_t index, unsigned n)
{
    struct consensus *consensus = pupil->consensus;
    const struct raft *raft = &consensus->raft;
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES,
                                   .server_id = pupil->server->id,
                                   .server_address = io_plain_address(pupil->server->address)};

    message.append_entries = (struct raft_append_entries){
        .term = raft->current_term,
        .prev_log_index = index,
        .prev_log_term = term_at(pupil, index),
        .leader_commit = raft->commit_index,
        .entries = n > 0 ? (struct raft_entry *)(uintptr_t)machine_entry(consensus, index + 1)
                         : NULL,
        .n_entries = n,
    };
    return transport_send(consensus->io.transport, &message);
}

static bool send_part(struct pupil *pupil)
{
    struct catch_up_member *state = pupil->state;
    const struct raft_entry *first = machine_entry(pupil->consensus, state->sent + 1);
    uint64_t bytes = 0;
    unsigned n = 0;

    while (state->sent + n < pupil->last_index && bytes < PART_BYTES &&
           machine_entry(pupil->consensus, state->sent + n + 1) == first + n) {
        bytes += size_at(pupil->consensus, state->sent + ++n);
    }
    if (!send_entries(pupil, state->sent, n)) {
        return false;
    }
    state->sent += n;
    state->sent_bytes += bytes;
    return true;
}

/* Entries are lost with a link, or dropped by a member that has no space for them. On a slow link
 * they may also still be on their way. */
static bool must_resend(const struct pupil *pupil)
{
    struct transport_peer peer;

    return !transport_peer(pupil->consensus->io.transport, pupil->server->id, &peer) || !peer.up ||
           (pupil->now - pupil->state->asked_ms >= RESEND_MS && peer.taking_ms_ago >= RESEND_MS);
}

static void feed(struct pupil *pupil)
{
    struct catch_up_member *state = pupil->state;
    uint64_t match = pupil->progress->match_index;

    /* A spare gets no entries: see take_vote() in membership.c. */
    if (!has_entries_after_base(pupil) || pupil->server->role == RAFT_SPARE ||
        (match == state->base && pupil->now - state->moved_ms >= FEEDING_MS)) {
        state->stuck_at = match;
        release(pupil, PROGRESS_PROBE, match + 1);
        return;
    }
    if (match > state->base) {
        state->moved_ms = state->asked_ms = pupil->now;
        while (state->base < match && state->base < state->sent) {
            state->sent_bytes -= size_at(pupil->consensus, ++state->base);
        }
        state->base = match;
        state->base_term = term_at(pupil, match);
    }
    if (state->sent < match || must_resend(pupil)) {
        state->sent = match;
        state->sent_bytes = 0;
        state->asked_ms = pupil->now;
    }
    while (state->sent < pupil->last_index && state->sent_bytes < WINDOW_BYTES &&
           send_part(pupil)) {
    }
    if (state->sent == pupil->last_index) {
        release(pupil, PROGRESS_PIPELINE, state->sent + 1);
    } else {
        hold(pupil, pupil->last_index + 1);
    }
}

/* The member's confirmation is lost if its links broke during the restore, so ask for it. A member
 * that has lost the snapshot refuses the question, and libraft then probes from next_index. */
static void await_restore(struct pupil *pupil)
{
    struct catch_up_member *state = pupil->state;
    const struct raft_progress *progress = pupil->progress;
    /* After a failed send libraft probes too, but from an earlier entry. */
    bool is_refused = progress->state == PROGRESS_PROBE && progress->next_index > state->base;

    if (!has_entries_after_base(pupil)) {
        LOG_WARN("%s needs another snapshot, because more than %llu MiB of log were written while "
                 "it received and restored the last one",
                 member_name(&pupil->consensus->io.names, state->id).text,
                 (unsigned long long)pupil->consensus->catch_up.kept_bytes_max >> 20);
        release(pupil, PROGRESS_PROBE, state->base + 1);
    } else if (progress->match_index >= state->base) {
        begin(pupil, CATCH_UP_FEEDING, progress->match_index);
        feed(pupil);
    } else if (is_refused || pupil->now - state->moved_ms >= RESTORING_MS) {
        release(pupil, PROGRESS_PROBE, state->base + 1);
    } else {
        hold(pupil, state->base);
        pupil->progress->next_index = state->base + 1;
        if (pupil->now - state->asked_ms >= ASK_MS) {
            state->asked_ms = pupil->now;
            (void)send_entries(pupil, state->base, 0);
        }
    }
}

/* The transport ends a transfer that makes no progress. */
static void await_delivery(struct pupil *pupil)
{
    const struct io *io = &pupil->consensus->io;
    uint64_t id = pupil->server->id;

    if (io_snapshot_in_flight(io, id, pupil->consensus->raft.current_term) != 0) {
        hold(pupil, pupil->last_index + 1);
    } else if (pupil->progress->state == PROGRESS_SNAPSHOT) {
        begin(pupil, CATCH_UP_RESTORING, pupil->state->base);
        await_restore(pupil);
    } else {
        pupil->state->phase = CATCH_UP_NONE;
    }
}

/* libraft is probing, although it knows up to where the member's log is right. */
static bool has_backlog(const struct pupil *pupil)
{
    uint64_t match = pupil->progress->match_index, bytes = 0;

    if (pupil->progress->state != PROGRESS_PROBE || pupil->server->role == RAFT_SPARE ||
        match == pupil->state->stuck_at || !is_in_log(&pupil->consensus->raft.log, match) ||
        !membership_is_linked(pupil->consensus, pupil->server->id)) {
        return false;
    }
    for (uint64_t at = match + 1; at <= pupil->last_index && bytes < BACKLOG_BYTES; at++) {
        bytes += size_at(pupil->consensus, at);
    }
    return bytes >= BACKLOG_BYTES;
}

static void watch(struct pupil *pupil)
{
    struct consensus *consensus = pupil->consensus;
    uint64_t index =
        io_snapshot_in_flight(&consensus->io, pupil->server->id, consensus->raft.current_term);

    if (index != 0 && is_in_log(&consensus->raft.log, index)) {
        begin(pupil, CATCH_UP_SENDING, index);
        await_delivery(pupil);
    } else if (has_backlog(pupil)) {
        begin(pupil, CATCH_UP_FEEDING, pupil->progress->match_index);
        feed(pupil);
    }
}

/* --- the turn -------------------------------------------------------------------------------- */

/* The member's slot, or a free one. There are as many as a configuration has members. */
static struct catch_up_member *slot_of(struct catch_up *catch_up, uint64_t id)
{
    struct catch_up_member *slot = NULL;

    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        if (catch_up->members[i].id == id) {
            return &catch_up->members[i];
        }
        slot = catch_up->members[i].id == 0 ? &catch_up->members[i] : slot;
    }
    return slot;
}

static void forget_former(struct consensus *consensus)
{
    struct catch_up *catch_up = &consensus->catch_up;
    uint64_t term = consensus->raft.state == RAFT_LEADER ? consensus->raft.current_term : 0;

    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX; i++) {
        struct catch_up_member *state = &catch_up->members[i];

        if (state->id != 0 && (term != catch_up->term || !core_server(consensus, state->id))) {
            *state = (struct catch_up_member){.id = 0};
        }
    }
    catch_up->term = term;
}

void catch_up_turn(struct consensus *consensus)
{
    static void (*const steps[])(struct pupil *) = {[CATCH_UP_NONE] = watch,
                                                    [CATCH_UP_SENDING] = await_delivery,
                                                    [CATCH_UP_RESTORING] = await_restore,
                                                    [CATCH_UP_FEEDING] = feed};
    struct raft *raft = &consensus->raft;

    forget_former(consensus);
    for (unsigned i = 0; raft->state == RAFT_LEADER && i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        struct pupil pupil = {.consensus = consensus,
                              .server = server,
                              .progress = &raft->leader_state.progress[i],
                              .state = slot_of(&consensus->catch_up, server->id),
                              .now = core_now(consensus),
                              .last_index = raft_last_index(raft)};

        if (server->id != consensus->id && pupil.state != NULL) {
            steps[pupil.state->phase](&pupil);
        }
    }
}
