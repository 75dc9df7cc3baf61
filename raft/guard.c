/* See guard.h for the rules that this enforces, and why.
 *
 *   libraft  ->  guard_io.c (send, append, truncate, snapshot_put)  ->  inner
 *   inner    ->  guard_tick, guard_recv, append_cb, put_cb        ->  libraft
 *
 * No function here fails: either a message is lost, or the process stops. */

#include "raft/guard.h"

#include "base/assert.h"
#include "base/failpoint.h"
#include "base/list.h"
#include "base/memory.h"
#include "raft/guard_configuration.h"
#include "raft/guard_io.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct guard_lost {
    struct list link;
    struct raft_io_send *request;
    raft_io_send_cb cb;
    int status;
};

/* --- entries known to be on the disk --------------------------------------------------------- */

static bool is_installing(const struct guard *guard)
{
    return guard->put != NULL && guard->put->is_install;
}

bool guard_disk_is_behind(const struct guard *guard)
{
    return !list_is_empty(&guard->appends) || is_installing(guard) || guard->is_machine_full;
}

raft_index guard_stored_end(const struct guard *guard)
{
    struct list *oldest = guard->appends.next;

    if (oldest == &guard->appends) {
        return raft_last_index(guard_raft(guard));
    }
    return container_of(oldest, struct guard_append, link)->first - 1;
}

/* --- sends that were lost -------------------------------------------------------------------- */

/* The callback of a send must not run inside the send, so it waits for the next event. */
void guard_fail_send(struct guard *guard, struct raft_io_send *request, raft_io_send_cb cb,
                     int status)
{
    struct guard_lost *lost = memory_zero(sizeof *lost);

    lost->request = request;
    lost->cb = cb;
    lost->status = status;
    list_append(&guard->lost, &lost->link);
}

static void complete_lost(struct guard *guard)
{
    while (!list_is_empty(&guard->lost)) {
        struct guard_lost *lost = container_of(guard->lost.next, struct guard_lost, link);

        list_remove(&lost->link);
        CHECK(guard->lost.next != &lost->link);
        if (lost->cb != NULL) {
            lost->cb(lost->request, lost->status);
        }
        free(lost);
    }
}

/* --- barrier and gate ------------------------------------------------------------------------ */

struct guard_barrier {
    struct raft_barrier request;
    struct guard *guard;
    raft_term term;
};

static void barrier_cb(struct raft_barrier *request, int status)
{
    struct guard_barrier *barrier = container_of(request, struct guard_barrier, request);

    FAILPOINT("barrier.committed");
    if (status == 0) {
        barrier->guard->ready_term = barrier->term;
    }
    free(barrier);
}

static void forget_held(struct guard *guard)
{
    for (size_t i = 0; i < GUARD_PEERS_MAX; i++) {
        guard->held[i].id = 0;
    }
}

/* libraft lets the only voter lead without an election, in the term that it already has. If it
 * has crashed in that term, its learners may have entries that never reached its own disk, and they
 * would take its new entries at the same indexes for those. */
void guard_renew_term(struct guard *guard)
{
    struct raft *raft = guard_raft(guard);
    unsigned n_voters = 0;

    if (raft->state != RAFT_LEADER || guard->elected_term == raft->current_term) {
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        n_voters += raft->configuration.servers[i].role == RAFT_VOTER;
    }
    if (n_voters == 1 && raft->configuration.n > 1) {
        (void)guard->io.set_term(&guard->io, raft->current_term + 1);
        (void)guard->io.set_vote(&guard->io, raft->id);
        raft->current_term++;
        raft->voted_for = raft->id;
    }
    guard->elected_term = raft->current_term;
}

/* A new leader proposes an entry of its own term before anything else. */
static void propose_barrier(struct guard *guard)
{
    struct raft *raft = guard_raft(guard);
    struct guard_barrier *barrier;

    if (raft->state != RAFT_LEADER || guard->led_term == raft->current_term) {
        return;
    }
    forget_held(guard);
    barrier = memory_zero(sizeof *barrier);
    barrier->guard = guard;
    barrier->term = raft->current_term;
    guard->led_term = raft->current_term;
    guard->barrier_index = raft_last_index(raft) + 1;
    if (raft_barrier(raft, &barrier->request, barrier_cb) != 0) {
        /* The gate stays closed; the next event tries again. */
        guard->led_term = 0;
        free(barrier);
        return;
    }
    FAILPOINT("barrier.after_append");
    guard->counters.barriers++;
}

static bool gate_is_closed(const struct guard *guard)
{
    const struct raft *raft = guard_raft(guard);

    return raft->state == RAFT_LEADER && (guard->led_term != raft->current_term ||
                                          guard_stored_end(guard) < guard->barrier_index);
}

/* Keep the newest success of each peer; libraft only learns that the peer is alive. */
static void hold_result(struct guard *guard, const struct raft_message *message)
{
    struct guard_held *slot = NULL;
    struct raft_message contact = *message;

    guard->counters.held++;
    for (size_t i = 0; i < GUARD_PEERS_MAX; i++) {
        if (guard->held[i].id == message->server_id) {
            slot = &guard->held[i];
            break;
        }
        if (slot == NULL && guard->held[i].id == 0) {
            slot = &guard->held[i];
        }
    }
    if (slot != NULL) {
        slot->id = message->server_id;
        slot->result = message->append_entries_result;
        snprintf(slot->address, sizeof slot->address, "%s", message->server_address);
    }
    contact.append_entries_result.last_log_index = 0;
    guard->recv(&guard->io, &contact);
}

static void release_held(struct guard *guard)
{
    for (size_t i = 0; i < GUARD_PEERS_MAX && !gate_is_closed(guard); i++) {
        struct guard_held held = guard->held[i];
        struct raft_message message;

        if (held.id == 0) {
            continue;
        }
        guard->held[i].id = 0;
        memset(&message, 0, sizeof message);
        message.type = RAFT_IO_APPEND_ENTRIES_RESULT;
        message.server_id = held.id;
        message.server_address = held.address;
        message.append_entries_result = held.result;
        guard->recv(&guard->io, &message);
    }
}

/* The leader hands over while its last entries are still on their way to our disk: wait for them.
 * libraft ignores the message if the term has changed by then. */
static void hold_timeout_now(struct guard *guard, const struct raft_message *message)
{
    guard->timeout_now = *message;
    snprintf(guard->timeout_now_from, sizeof guard->timeout_now_from, "%s",
             message->server_address);
    guard->timeout_now.server_address = guard->timeout_now_from;
}

static void release_timeout_now(struct guard *guard)
{
    struct raft_message message = guard->timeout_now;

    if (message.type == 0 || guard_disk_is_behind(guard)) {
        return;
    }
    guard->timeout_now.type = 0;
    if (message.timeout_now.term == guard_raft(guard)->current_term) {
        guard->recv(&guard->io, &message);
    }
}

static void after_event(struct guard *guard)
{
    guard->checked = 0;
    guard->suppress = false;
    release_timeout_now(guard);
    guard_renew_term(guard);
    propose_barrier(guard);
    release_held(guard);
    if (guard->moved != NULL) {
        guard->moved(guard->data);
    }
}

/* --- from the inner raft_io to libraft ------------------------------------------------------- */

/* A candidate would win with entries that it may still lose, so wait for the disk. The election
 * timer goes on, so the member stands for election as soon as the disk has caught up. Not so while
 * a snapshot is installed, because libraft 0.15 sends no heartbeats then. */
static void postpone_candidacy(struct guard *guard)
{
    struct raft *raft = guard_raft(guard);
    raft_time now = guard->io.time(&guard->io), waited = now - raft->election_timer_start;

    if (is_installing(guard)) {
        raft->election_timer_start = now;
    } else if (waited >= raft->follower_state.randomized_election_timeout) {
        raft->follower_state.randomized_election_timeout = (unsigned)waited + 1;
    } else {
        return;
    }
    guard->counters.postponed++;
}

void guard_tick(struct raft_io *inner)
{
    struct guard *guard = inner->data;
    struct raft *raft = guard_raft(guard);

    complete_lost(guard);
    if (raft->state == RAFT_FOLLOWER && guard_disk_is_behind(guard)) {
        postpone_candidacy(guard);
    }
    guard->tick(&guard->io);
    after_event(guard);
}

static bool has_odd_entry(const struct raft_append_entries *request)
{
    for (unsigned i = 0; i < request->n_entries; i++) {
        if (request->entries[i].buf.len % 8 != 0) {
            return true;
        }
    }
    return false;
}

/* True: leave the entries out. The leader will send them again; without them the request is a
 * heartbeat, which must be answered for it to stay leader. */
static bool is_too_much(const struct guard *guard, const struct raft_append_entries *request)
{
    raft_index waiting = raft_last_index(guard_raft(guard)) - guard_stored_end(guard);
    bool is_long = waiting > GUARD_WAITING_MAX || guard->waiting_bytes > GUARD_WAITING_BYTES_MAX;

    return request->n_entries > 0 &&
           (guard->is_machine_full || ((guard->is_log_full || guard->is_log_stalled) && is_long));
}

/* Does the request bring back an entry that was cut from the log, but that a write or a send still
 * holds? libraft counts references by index and term, in a hash table. It would mix up the two
 * copies, free the new one, and count the old write for it. */
static bool has_returning_entry(struct raft *raft, const struct raft_append_entries *request)
{
    for (unsigned i = 0; i < request->n_entries && raft->log.refs_size > 0; i++) {
        raft_index index = request->prev_log_index + 1 + i;
        raft_term term = request->entries[i].term;
        const struct raft_entry *own = guard_entry_at(raft, index);
        const struct raft_entry_ref *ref = &raft->log.refs[(index - 1) % raft->log.refs_size];

        while (ref != NULL && !(ref->count > 0 && ref->index == index && ref->term == term)) {
            ref = ref->next;
        }
        if (ref != NULL && (own == NULL || own->term != term)) {
            return true;
        }
    }
    return false;
}

static void drop_entries(struct raft_append_entries *request)
{
    raft_free(request->entries[0].batch);
    raft_free(request->entries);
    request->entries = NULL;
    request->n_entries = 0;
}

/* Our newest snapshot, unless it is on its way to the disk; index 0: none. */
static raft_index kept_snapshot(const struct guard *guard)
{
    return guard->put != NULL && guard->put->is_install
               ? 0
               : guard_raft(guard)->log.snapshot.last_index;
}

/* A request may begin in the part of the log that our snapshot has replaced. libraft mishandles it:
 * it refuses, so that the leader goes back step by step and sends an older snapshot, for ever; and
 * if the request begins at index 1, it appends all entries again. The entries in a snapshot are
 * committed, and every later leader has the same ones, so let the request begin after the
 * snapshot. */
static void skip_compacted(struct guard *guard, struct raft_append_entries *request)
{
    const struct raft_log *log = &guard_raft(guard)->log;
    raft_index kept = kept_snapshot(guard);
    unsigned n;

    if (request->prev_log_index >= kept || log->offset == 0 ||
        request->prev_log_index > log->offset) {
        return;
    }
    n = request->n_entries < kept - request->prev_log_index
            ? request->n_entries
            : (unsigned)(kept - request->prev_log_index);
    if (n < request->n_entries) {
        memmove(request->entries, request->entries + n,
                (request->n_entries - n) * sizeof *request->entries);
        request->n_entries -= n;
    } else if (request->n_entries > 0) {
        drop_entries(request);
    }
    request->prev_log_index = kept;
    request->prev_log_term = log->snapshot.last_term;
    guard->counters.skipped++;
}

/* The leader of this term was heard. libraft restarts its timer with the same time-out, so undo the
 * changes that postpone_candidacy() (longer) and raft/leader_lost.h (shorter) have made to it. */
static void note_leader(struct guard *guard, raft_term term)
{
    struct raft *raft = guard_raft(guard);
    unsigned *timeout = &raft->follower_state.randomized_election_timeout;

    if (term != raft->current_term) {
        return;
    }
    guard->heard = guard->io.time(&guard->io);
    if (raft->state != RAFT_FOLLOWER) {
        return;
    }
    if (*timeout < raft->election_timeout) {
        *timeout = raft->election_timeout;
    } else if (*timeout > 2 * raft->election_timeout) {
        *timeout = 2 * raft->election_timeout;
    }
}

static void recv_append_entries(struct guard *guard, struct raft_message *message)
{
    struct raft_append_entries *request = &message->append_entries;
    raft_term term = request->term;
    struct guard_hidden hidden;
    raft_index end;

    if (has_odd_entry(request)) {
        guard->counters.dropped_entries++;
        drop_entries(request);
        return;
    }
    if (is_too_much(guard, request)) {
        guard->counters.refused_full++;
        drop_entries(request);
    }
    skip_compacted(guard, request);
    if (has_returning_entry(guard_raft(guard), request)) {
        drop_entries(request);
    }
    end = request->prev_log_index + request->n_entries;
    if (request->leader_commit > end) {
        request->leader_commit = end;
        guard->counters.clamped_commits++;
    }
    guard->checked = end;
    hidden = guard_configuration_hide(guard, request);
    guard->recv(&guard->io, message);
    guard_configuration_show(guard, hidden);
    /* libraft 0.15 explains its other reasons to stop here. */
    guard->is_contradicted = guard_raft(guard)->state == RAFT_UNAVAILABLE &&
                             guard_raft(guard)->errmsg[0] == '\0';
    note_leader(guard, term);
}

static void recv_result(struct guard *guard, struct raft_message *message)
{
    const struct raft *raft = guard_raft(guard);
    const struct raft_append_entries_result *result = &message->append_entries_result;

    if (result->term == raft->current_term && result->rejected == 0 && gate_is_closed(guard)) {
        hold_result(guard, message);
        return;
    }
    guard->recv(&guard->io, message);
}

/* A voter refused a pre-vote because its term is newer. 0.15 ignores that: if the member with the
 * newer log has the older term and the third one is away, the two refuse each other for ever. A
 * request for a real vote that cannot be granted makes libraft adopt the term; like any other
 * candidate, it then asks for the next one. */
static void recv_vote_result(struct guard *guard, struct raft_message *message)
{
    const struct raft *raft = guard_raft(guard);
    const struct raft_request_vote_result *result = &message->request_vote_result;
    struct raft_message term = {.type = RAFT_IO_REQUEST_VOTE,
                                .server_id = message->server_id,
                                .server_address = message->server_address};

    if (result->vote_granted || raft->state != RAFT_CANDIDATE ||
        result->term <= raft->current_term + 1 || raft_last_index(guard_raft(guard)) == 0) {
        guard->recv(&guard->io, message);
        return;
    }
    guard->counters.terms_learnt++;
    term.request_vote.term = result->term;
    term.request_vote.candidate_id = message->server_id;
    guard->recv(&guard->io, &term);
}

/* One vote in a term. libraft 0.15 gives a second one to the member that it hands leadership to,
 * even after it has stepped down and voted for another: there could be two leaders. */
static bool has_voted(const struct raft *raft, const struct raft_request_vote *request)
{
    return !request->pre_vote && request->term == raft->current_term && raft->voted_for != 0 &&
           raft->voted_for != request->candidate_id;
}

/* libraft 0.15 refuses a vote for as long as it knows a leader: until its own time-out, of up to
 * twice the shortest, is over. A leader that was silent for the shortest one is no reason to refuse
 * (paper section 4.2.3): otherwise the first follower that gives it up has to wait for the last. */
static void recv_vote_of_follower(struct guard *guard, struct raft_message *message)
{
    struct raft *raft = guard_raft(guard);
    raft_id leader = raft->state == RAFT_FOLLOWER ? raft->follower_state.current_leader.id : 0;
    raft_term term = raft->current_term;

    if (leader == 0 || guard->io.time(&guard->io) - guard->heard < raft->election_timeout) {
        guard->recv(&guard->io, message);
        return;
    }
    guard->counters.silent_leaders++;
    raft->follower_state.current_leader.id = 0;
    guard->recv(&guard->io, message);
    if (raft->state == RAFT_FOLLOWER && raft->current_term == term) {
        raft->follower_state.current_leader.id = leader; /* A pre-vote changes nothing. */
    }
}

/* The candidate may count our vote by a configuration that we do not have yet, and while other
 * voters are away, the entry that makes us a voter needs that vote. For this one message we take
 * the role that the candidate assumes; libraft still checks the log and the vote already given. */
static void recv_vote_request(struct guard *guard, struct raft_message *message)
{
    struct raft *raft = guard_raft(guard);
    struct raft_configuration *members = &raft->configuration;
    int role = RAFT_VOTER;
    unsigned i;

    if (has_voted(raft, &message->request_vote)) {
        guard->counters.second_votes++;
        return;
    }
    for (i = 0; i < members->n && members->servers[i].id != raft->id; i++) {
    }
    if (i < members->n) {
        role = members->servers[i].role;
        members->servers[i].role = RAFT_VOTER;
    }
    recv_vote_of_follower(guard, message);
    if (i < members->n) {
        CHECK(members->servers[i].id == raft->id); /* A vote does not change the membership. */
        members->servers[i].role = role;
    }
}

static void recv_snapshot(struct guard *guard, struct raft_message *message)
{
    raft_term term = message->install_snapshot.term;

    /* libraft ignores a snapshot older than ours, and we may report the index of ours. */
    guard->checked = message->install_snapshot.last_index;
    if (guard->checked < kept_snapshot(guard)) {
        guard->checked = kept_snapshot(guard);
    }
    guard->recv(&guard->io, message);
    note_leader(guard, term);
}

void guard_recv(struct raft_io *inner, struct raft_message *message)
{
    struct guard *guard = inner->data;

    complete_lost(guard);
    switch (message->type) {
    case RAFT_IO_APPEND_ENTRIES:
        recv_append_entries(guard, message);
        break;
    case RAFT_IO_APPEND_ENTRIES_RESULT:
        recv_result(guard, message);
        break;
    case RAFT_IO_REQUEST_VOTE:
        recv_vote_request(guard, message);
        break;
    case RAFT_IO_REQUEST_VOTE_RESULT:
        recv_vote_result(guard, message);
        break;
    case RAFT_IO_TIMEOUT_NOW:
        if (guard_disk_is_behind(guard)) {
            guard->counters.dropped_votes++;
            hold_timeout_now(guard, message);
        } else {
            guard->recv(&guard->io, message);
        }
        break;
    case RAFT_IO_INSTALL_SNAPSHOT:
        recv_snapshot(guard, message);
        break;
    default:
        guard->recv(&guard->io, message);
        break;
    }
    after_event(guard);
}

void guard_recv_unanswered(struct guard *guard, struct raft_message *message)
{
    guard->suppress = true;
    guard->recv(&guard->io, message);
    after_event(guard);
}

/* libraft's next answer is for work that began in this term. */
static void answer_for(struct guard *guard, raft_term term, raft_index checked)
{
    const struct raft *raft = guard_raft(guard);

    guard->suppress = raft->state != RAFT_FOLLOWER || raft->current_term != term;
    guard->checked = checked;
}

void guard_append_cb(struct raft_io_append *request, int status)
{
    struct guard_append *append = container_of(request, struct guard_append, request);
    struct guard *guard = append->guard;

    if (status != 0 && status != RAFT_CANCELED) {
        fail_stop("log write failed: %s", raft_strerror(status));
    }
    list_remove(&append->link);
    CHECK(guard->waiting_bytes >= append->size);
    guard->waiting_bytes -= append->size;
    FAILPOINT("append.before_done");
    if (append->is_follower) {
        answer_for(guard, append->term, append->checked);
    }
    append->cb(append->outer, status);
    FAILPOINT("append.after_done");
    free(append);
    after_event(guard);
}

void guard_put_cb(struct raft_io_snapshot_put *request, int status)
{
    struct guard_put *put = container_of(request, struct guard_put, request);
    struct guard *guard = put->guard;

    guard->put = NULL;
    if (put->is_install) {
        if (status != 0 && status != RAFT_CANCELED) {
            /* libraft has forgotten its log for this snapshot already. */
            fail_stop("snapshot of the leader cannot be kept: %s", raft_strerror(status));
        }
        answer_for(guard, put->term, put->index);
    }
    put->cb(put->outer, status);
    if (put->is_install && status == 0) {
        /* libraft 0.15 forgets this: the snapshot covers the change that it was waiting for, which
         * would otherwise count as pending for ever. */
        guard_raft(guard)->configuration_uncommitted_index = 0;
    }
    free(put);
    after_event(guard);
}

void guard_close_cb(struct raft_io *inner)
{
    struct guard *guard = inner->data;

    complete_lost(guard);
    guard_configuration_close(guard);
    guard->close_cb(&guard->io);
}

bool guard_is_ready(const struct guard *guard)
{
    const struct raft *raft = guard_raft(guard);

    return raft->state == RAFT_LEADER && guard->ready_term == raft->current_term;
}
