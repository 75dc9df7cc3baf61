#ifndef RAFT_GOSSIP_H
#define RAFT_GOSSIP_H

#include "raft/consensus.h"
#include "raft/divergence.h"

/* Status that members exchange outside of Raft. Once a second, and as the first message on a new
 * link, each member sends every other its log positions, disk space, clock and health, whom it
 * reaches, and the marks that it knows.
 *
 * A mark is the index up to which a member has stored the log for good: the member acknowledged
 * these entries and they are committed, so no leader can truncate them. The leader learns the marks
 * of the others, they learn the leader's, and each member passes them on. A member whose log ends
 * before its mark has lost entries that it promised to keep: its data directory was rolled back (an
 * old backup, a virtual machine's snapshot). It must not vote, and stops (fail_stop). Frames on a
 * link stay in order, so it learns of its mark before any vote. Marks are kept in memory only: a
 * rollback of all members at once goes unnoticed. */

struct consensus;
struct peer_message;

constexpr unsigned GOSSIP_MS = 1000;
/* States of former members are dropped when room is needed. */
constexpr size_t GOSSIP_STATES_MAX = (size_t)2 * CONSENSUS_MEMBERS_MAX;

/* Whom a member reaches, and its troubles. */
struct gossip_links {
    uint64_t heard[CONSENSUS_MEMBERS_MAX]; /* Ids of members, over the log's links. */
    size_t n_heard;
    bool has_report;
    uint64_t reported_ms_ago;
    struct member_report report;
};

struct gossip_state {
    uint64_t id; /* 0: free. */
    uint64_t mark;
    uint64_t heard_ms; /* On this loop's clock; 0: never. */
    struct log_progress progress;
    uint64_t free_bytes, total_bytes, kept_free;
    uint64_t fsync_p99_us;
    uint64_t note, signs;
    uint64_t current_ms_ago; /* At heard_ms; UINT64_MAX: none. */
    bool wants_snapshot;     /* It can only begin one when an entry comes. */
    bool is_leaving;
    uint64_t left_ms; /* heard_ms when is_leaving was last true. */
    int64_t clock_skew_ms;
    int64_t clock_offset_ms; /* Its wall clock less this loop's clock: raft/log_clock.h. */
    struct told_points told;
    enum member_health health;
    uint64_t disk_wait_ms;
    struct gossip_links links;
};

struct gossip {
    /* Private. */
    struct gossip_state members[GOSSIP_STATES_MAX];
    uint64_t due_ms;
    struct gossip_links told; /* This member's own at the last tick; all were told of changes. */
    uint64_t free_bytes, total_bytes, kept_free;
    uint64_t (*borrowed_space)(void *data);
    uint64_t note, signs; /* Atomic: consensus_note(), consensus_signs(). */
    /* Atomic: the moment of consensus_note_current() by the monotonic clock, if has_current. */
    int64_t current_ms;
    bool has_current;
    bool is_leaving;         /* consensus_say_leaving() */
    int64_t clock_offset_ms; /* This member's own, sampled as often as the others'. */
};

/* Sample this member's own clock, for raft/log_clock.h to use until the next sample. */
void gossip_look_at_clock(struct consensus *consensus);
/* Send when it is time. */
void gossip_tick(struct consensus *consensus);
/* Sends this member's state from inside a busy turn (raft/busy.h), with the health that it had
 * before. It does not change libraft's state. */
void gossip_while_busy(struct consensus *consensus);
/* Send with the next tick: the others should know of a change soon. */
void gossip_hurry(struct consensus *consensus);
/* This member's own, as it would tell them now. */
void gossip_own_links(struct consensus *consensus, struct gossip_links *out);
/* The age of this member's last consensus_note_current(); UINT64_MAX: there is none. */
uint64_t gossip_own_current(const struct consensus *consensus);
/* A link to the member is up. */
void gossip_on_link_up(struct consensus *consensus, uint64_t id);
/* FRAME_STATE. */
void gossip_heard(struct consensus *consensus, uint64_t from, const struct peer_message *message);
/* NULL: it has not reported yet. */
const struct gossip_state *gossip_of(const struct consensus *consensus, uint64_t id);

#endif
