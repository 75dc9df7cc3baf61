#ifndef RAFT_CATCH_UP_H
#define RAFT_CATCH_UP_H

#include "raft/consensus.h"

#include <stdint.h>

/* The leader guides a member that is far behind, however long that takes, as long as it makes
 * progress. libraft 0.15 would drop the entries that follow a snapshot while the snapshot travels,
 * send a second one while the member restores the first, and put its whole backlog into every
 * request. A member with a large state or a slow link would never catch up.
 *
 *   NONE --libraft sends a snapshot--> SENDING --delivered--> RESTORING --confirmed--> FEEDING
 *   NONE --libraft probes with a large backlog--> FEEDING --all entries sent--> NONE
 *
 * In every phase but NONE, libraft sends the member only heartbeats, and the leader keeps the
 * entries that it lacks in memory, up to CATCH_UP_KEPT_BYTES. A failed transfer, a refusal or a
 * long time without progress leads back to NONE, where libraft decides again. */

struct consensus;

/* The most log that a leader keeps before its newest snapshot, for all members together. Each entry
 * counts with its bookkeeping. If more is written during one transfer and restore, the member needs
 * another snapshot. */
constexpr unsigned CATCH_UP_KEPT_BYTES = 256 * 1024 * 1024;

enum catch_up_phase { CATCH_UP_NONE, CATCH_UP_SENDING, CATCH_UP_RESTORING, CATCH_UP_FEEDING };

struct catch_up_member {
    uint64_t id; /* 0: the slot is free. */
    enum catch_up_phase phase;
    uint64_t base;       /* The member has, or is about to have, everything up to this index. */
    uint64_t base_term;  /* The term of the entry at base. */
    uint64_t sent;       /* FEEDING: the last entry that was sent, */
    uint64_t sent_bytes; /* and the size of those after base. */
    uint64_t moved_ms;   /* The start of the phase, or the last progress in it. */
    uint64_t asked_ms;   /* When a question or the entries were last repeated. */
    uint64_t stuck_at;   /* FEEDING was given up at this index, and does not begin there again. */
};

struct catch_up {
    uint64_t kept_bytes_max; /* CATCH_UP_KEPT_BYTES, except in tests. */
    /* Private. */
    uint64_t term;
    struct catch_up_member members[CONSENSUS_MEMBERS_MAX];
};

/* Call this at the end of each turn, after all entries of the turn were appended. */
void catch_up_turn(struct consensus *consensus);
/* Returns how many entries up to index, the index of a new snapshot, must stay in memory for the
 * members that are catching up. It leaves out those that would need more than the limit. */
unsigned catch_up_trailing(const struct consensus *consensus, uint64_t index);

#endif
