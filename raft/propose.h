#ifndef RAFT_PROPOSE_H
#define RAFT_PROPOSE_H

#include "base/list.h"

#include <stdint.h>

/* Commands on their way into the log.
 *
 *                      +---------------- try again: leader lost, no answer ---------------+
 *                      v                                                                  |
 *   consensus_propose: QUEUED --leader here--> APPENDED --applied--> DONE --turn--> callback
 *                        |                                            ^
 *                        +--leader elsewhere--> FORWARDED --answer----+
 *
 * Everything is decided once per turn of the loop (proposals_turn), so the commands of one turn
 * share an entry. So do commands that arrive while PROPOSALS_ENTRIES_FEW entries are under way,
 * unless they fill one: even a small entry costs every member writes, syncs and messages. There are
 * limits for uncommitted entries in libraft, by number and by weight, and for commands forwarded by
 * peers. All others wait in the queue until their deadline. */

struct consensus;
struct peer_message;

constexpr unsigned PROPOSALS_ENTRIES_FEW = 2;
constexpr unsigned PROPOSALS_ENTRIES_MAX = 64;
constexpr unsigned PROPOSALS_WEIGHT_MAX = 1024 * 1024;
/* Unanswered commands from peers; beyond this, peers are told to try again. */
constexpr unsigned PROPOSALS_RELAYED_MAX = 4096;
constexpr unsigned PROPOSALS_RELAYED_BYTES_MAX = 32 * 1024 * 1024;
/* Unanswered commands of this process; beyond this, ERROR_BUSY before any allocation. */
constexpr unsigned PROPOSALS_OWN_MAX = 4096;
constexpr unsigned PROPOSALS_OWN_BYTES_MAX = 64 * 1024 * 1024;

enum proposal_state { PROPOSAL_QUEUED, PROPOSAL_APPENDED, PROPOSAL_FORWARDED, PROPOSAL_DONE };

struct proposals {
    /* Private. */
    struct list queue, forwarded, done;
    struct list batches; /* struct batch: entries given to libraft. */
    size_t n_batches, batch_weight;
    size_t n_relayed, relayed_bytes;
    size_t n_own, own_bytes;
    uint64_t unannounced; /* The last applied entry with an announced proposal; 0: none is left. */
    uint64_t next_number;
    bool is_blocked; /* libraft or the link refused; the next tick tries again. */
};

void proposals_init(struct proposals *proposals);
/* Append, forward, and call back finished proposals. */
void proposals_turn(struct consensus *consensus);
/* Check deadlines and missing answers. */
void proposals_tick(struct consensus *consensus);
/* Leader or term changed, or the link to the leader was lost: ask again. */
void proposals_retry(struct consensus *consensus);
/* FRAME_PROPOSE and FRAME_PROPOSE_RESULT. */
void proposals_on_forwarded(struct consensus *consensus, uint64_t from,
                            const struct peer_message *message);
void proposals_answered(struct consensus *consensus, uint64_t from,
                        const struct peer_message *message);
/* No majority is reachable: proposals that have waited for a leader for a while end with
 * ERROR_UNAVAILABLE. */
void proposals_cut_off(struct consensus *consensus);
/* End all waiting proposals with ERROR_CANCELED in the next turn. */
void proposals_cancel(struct consensus *consensus);

#endif
