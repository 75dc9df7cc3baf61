#ifndef RAFT_READ_INDEX_H
#define RAFT_READ_INDEX_H

#include "base/list.h"
#include "raft/consensus.h"

/* Reads that must see everything acknowledged before them.
 *
 *   at the leader   waiting -> a round: note the commit index, ask the voters whether this is still
 *                   their term, and when a majority says so the index is good for all of the round
 *   elsewhere       waiting -> ask the leader for an index; one question serves all that wait
 *   then            settled until the local machine has applied the index -> callback
 *
 * With three voters one answer is enough, so the one that was quickest lately is asked alone. All
 * are asked each heartbeat, when it does not answer, or when its link goes down. Another member's
 * question also counts as an answer, for its own reads.
 *
 * One round and one question are under way at a time; reads that arrive meanwhile join the next. A
 * leader that has not committed an entry of its own term, or that a majority does not confirm,
 * gives no index: reads end at their deadline with ERROR_UNAVAILABLE. */

struct consensus;
struct peer_message;

constexpr unsigned READS_ASKERS_MAX = 64;

struct reads {
    /* Private. */
    struct list waiting; /* For an index; */
    struct list round;   /* in the current round; */
    struct list asked;   /* that asked the leader; */
    struct list settled; /* with an index, not applied yet; */
    struct list applied; /* consensus_wait_applied(). */
    uint64_t nonce, round_index, round_term, round_ms;
    uint64_t confirmed[CONSENSUS_MEMBERS_MAX];
    size_t n_confirmed;
    bool has_round;
    uint64_t quickest;              /* First to answer when all were asked; 0: none yet. */
    uint64_t asked_all_ms;          /* When all were last asked. */
    uint64_t question, question_ms; /* 0: none is under way. */
    uint64_t not_before_ms;         /* The leader had no answer: ask again later. */
    /* Peers waiting for the next round, and those of the current one. */
    struct reads_asker {
        uint64_t from, number;
    } askers[READS_ASKERS_MAX], round_askers[READS_ASKERS_MAX];
    size_t n_askers, n_round_askers;
};

void reads_init(struct reads *reads);
/* Start rounds and questions, and call back reads whose index is applied. */
void reads_turn(struct consensus *consensus);
/* Check deadlines, and repeat lost messages. */
void reads_tick(struct consensus *consensus);
/* The link to a member is lost, perhaps with an answer. */
void reads_link_lost(struct consensus *consensus);
/* Leader or term changed: start over. */
void reads_again(struct consensus *consensus);
/* FRAME_READ_INDEX, FRAME_READ_INDEX_RESULT, FRAME_CONFIRM, FRAME_CONFIRM_RESULT. */
void reads_asked(struct consensus *consensus, uint64_t from, const struct peer_message *message);
void reads_answered(struct consensus *consensus, uint64_t from, const struct peer_message *message);
void reads_confirm(struct consensus *consensus, uint64_t from, const struct peer_message *message);
void reads_confirmed(struct consensus *consensus, uint64_t from,
                     const struct peer_message *message);
/* No majority is reachable: reads that have waited for an index for a while end with
 * ERROR_UNAVAILABLE. */
void reads_cut_off(struct consensus *consensus);
/* End all waiting reads with ERROR_CANCELED, inside this call. */
void reads_cancel(struct consensus *consensus);

#endif
