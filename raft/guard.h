#ifndef RAFT_GUARD_H
#define RAFT_GUARD_H

#include "base/list.h"

#include <raft.h>
#include <stdint.h>

/* The guard: a raft_io around another raft_io that keeps libraft 0.15.0 inside the rules of the
 * Raft paper. libraft talks to guard.io, the guard to the inner one (ours, or the fixture's in
 * tests). It only drops, shortens and holds messages, which is always safe in Raft, and lowers two
 * numbers. One loop, no threads, no clock of its own.
 *
 * Its parts, and the defect that each makes harmless:
 *   barrier        a new leader appends an entry of its own term; 0.15 appends none, so that old
 *                  entries are committed by counting replicas (paper 5.4.2, Figure 8)
 *   gate           results of AppendEntries are held until that entry is on the leader's disk, so
 *                  that the first index to be committed is of its own term
 *   ack clamp      a success reports at most prev + n of its request, and at most the last index
 *                  that this process has certainly stored; 0.15 reports its whole log, leftovers of
 *                  dead terms included. An answer that waits for a disk write is dropped if term
 *                  or role change meanwhile
 *   compaction     a request that begins before our snapshot is cut to begin after it; 0.15
 *                  refuses it for ever, or appends entries that it already has
 *   commit clamp   leader_commit of a request counts up to its prev + n
 *   elections      no candidacy, TimeoutNow or RequestVote while entries or a snapshot are on their
 *                  way to the disk
 *   terms          a voter that refuses a pre-vote reports its newer term, and the candidate adopts
 *                  it; 0.15 ignores it, and two members can refuse each other for ever
 *   votes          one in a term; 0.15 gives a second one to the member it hands leadership to. A
 *                  leader that was silent for an election time-out is no reason to refuse one
 *   learners       a member that does not know yet that it is a voter votes when asked (paper
 *                  section 6); in 0.15 it does not, and there is no leader if its vote is needed
 *   only voter     it begins a new term when it begins to lead others; 0.15 keeps the old one, and
 *                  after a crash gives different entries the same index and term
 *   spares         they get no entries; 0.15 sends more whenever one answers
 *   configuration  undone if its entry is cut from the log, even after a restart or a snapshot; no
 *                  longer pending once an installed snapshot covers it
 *   sends          a failed send counts as a lost message: libraft frees twice when told
 *   probes         a member that has confirmed nothing to this leader gets short requests, and
 *                  libraft is not told if one is lost; 0.15 would go back to index 1, and send a
 *                  snapshot to every member that was away during the election
 *   disk           a failed write stops the process (fail_stop)
 *   full disk      entries that cannot be stored or applied are left out of requests, which are
 *                  answered as heartbeats
 *   returns        an entry that was cut from the log is left out in the same way until libraft
 *                  has released it; 0.15 would apply freed memory
 *   lengths        entries are whole 8-byte words; others never enter the log */

struct guard_put;

constexpr int GUARD_PEERS_MAX = 32;
constexpr int GUARD_ADDRESS_MAX = 96;
/* The most entries, and bytes of them, that may wait in memory for a full disk. */
constexpr int GUARD_WAITING_MAX = 1024;
constexpr unsigned GUARD_WAITING_BYTES_MAX = 64 * 1024 * 1024;

struct guard_counters {
    uint64_t barriers;        /* Own-term entries proposed: elections won. */
    uint64_t held;            /* Results that arrived before the own-term entry was stored. */
    uint64_t clamped_acks;    /* Successes that reported too high an index. */
    uint64_t clamped_commits; /* Requests whose commit index was beyond their last entry. */
    uint64_t suppressed;      /* Answers not sent because term or role had changed. */
    uint64_t postponed;       /* Ticks without candidacy because the disk was behind. */
    uint64_t dropped_votes;   /* RequestVote not sent or TimeoutNow delayed, for the same reason. */
    uint64_t second_votes;    /* Requests in a term in which another member has our vote. */
    uint64_t dropped_entries; /* Requests with an entry that is not a whole number of words. */
    uint64_t refused_full;    /* Requests whose entries met a full disk. */
    uint64_t skipped; /* Requests that began in the part of the log that a snapshot has replaced. */
    uint64_t terms_learnt;   /* Adopted from a voter that refused a pre-vote. */
    uint64_t silent_leaders; /* Vote requests judged as if there were no leader. */
    uint64_t lost_sends;     /* Messages that the inner raft_io refused. */
};

struct guard_held {
    raft_id id; /* 0: free. */
    char address[GUARD_ADDRESS_MAX];
    struct raft_append_entries_result result;
};

struct guard {
    struct raft_io io; /* Hand this one to raft_init(). */
    struct guard_counters counters;
    /* Called after every event that may have changed role, term or indexes; may be NULL. Must not
     * call back into libraft. */
    void (*moved)(void *data);
    void *data;
    /* Set by the owner. is_log_full: the disk has no space for more log. Waiting entries stay in
     * memory, at most GUARD_WAITING_MAX and GUARD_WAITING_BYTES_MAX; more are refused.
     * is_machine_full: the machine has no room for further entries. The member takes none, and does
     * not stand for election. is_log_stalled: the disk hangs; the same limits apply. */
    bool is_log_full, is_machine_full, is_log_stalled;
    /* For the owner: libraft has stopped, because the leader's log contradicts a committed entry.
     */
    bool is_contradicted;
    /* Private. */
    struct raft_io *inner;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_io_close_cb close_cb;
    raft_term elected_term;   /* The last term in which this member became the leader. */
    raft_term led_term;       /* The term whose barrier was proposed, */
    raft_index barrier_index; /* where it is, */
    raft_term ready_term;     /* and the last term whose barrier was committed. */
    raft_index checked;       /* prev + n of the request being answered; 0: none. */
    raft_time heard;          /* When the leader was last heard. */
    bool suppress;            /* Drop the current answers: they are out of date. */
    struct list appends;      /* On their way to the disk, oldest first, */
    uint64_t waiting_bytes;   /* and the data in them. */
    struct list lost;         /* Sends to complete from the next event. */
    struct guard_held held[GUARD_PEERS_MAX];
    struct raft_message timeout_now; /* Waits for the disk; type 0: none. */
    char timeout_now_from[GUARD_ADDRESS_MAX];
    struct guard_put *put;                   /* The snapshot on its way to the disk. */
    struct raft_configuration configuration; /* The configuration in the newest snapshot. */
    raft_index configuration_index;
};

/* This member leads and has committed an entry of its own term, so its commit index is the
 * cluster's (the first condition of a read index). */
bool guard_is_ready(const struct guard *guard);

/* Call this directly after raft_start(), in which the only voter becomes the leader. */
void guard_renew_term(struct guard *guard);

/* Entries or the leader's snapshot are on their way to the disk. */
bool guard_disk_is_behind(const struct guard *guard);
/* The last index that is certainly on the disk; libraft may assume a higher one. */
raft_index guard_stored_end(const struct guard *guard);
/* Complete a send with status at the next event, not inside this call. */
void guard_fail_send(struct guard *guard, struct raft_io_send *request, raft_io_send_cb cb,
                     int status);

/* Callbacks for the inner raft_io. */
void guard_tick(struct raft_io *inner);

void guard_recv(struct raft_io *inner, struct raft_message *message);
/* Pass libraft a leader's message that this member made itself; the leader gets no answer. */
void guard_recv_unanswered(struct guard *guard, struct raft_message *message);
void guard_append_cb(struct raft_io_append *request, int status);
void guard_put_cb(struct raft_io_snapshot_put *request, int status);
void guard_close_cb(struct raft_io *inner);

#endif
