#ifndef RAFT_CHECKPOINT_H
#define RAFT_CHECKPOINT_H

#include "raft/disk/storage.h"

/* Removes the beginning of the log from a member's disk, for consensus_want_checkpoint().
 *
 *   IDLE --new segment--> FIRST --snapshot--> VERIFYING --intact--> SECOND --snapshot--> IDLE
 *                           ^                     |                         (old segments go)
 *                           +------damaged--------+
 *
 * The log is deleted in whole segments, so it first continues in a new one. A member always keeps
 * two snapshots and the entries after the older one, so that it survives the damage of either.
 * Hence it takes two here, and deletes nothing before it has read the first one back.
 *
 * Nothing records the progress. After a crash, the log still begins too early, and the work begins
 * again. Entries in memory stay, so that a member that is a little behind needs no snapshot. */

struct consensus;

enum checkpoint_phase {
    CHECKPOINT_IDLE,
    CHECKPOINT_FIRST,
    CHECKPOINT_VERIFYING,
    CHECKPOINT_SECOND
};

struct checkpoint {
    uint64_t wanted; /* No entry up to this index may stay. */
    /* Private. */
    enum checkpoint_phase phase;
    uint64_t end;           /* The last entry of the old segments. */
    uint64_t least;         /* The next snapshot must have at least this index. */
    uint64_t rest_until_ms; /* By the loop's clock; it asks for no snapshot before. */
    struct storage_snapshot verification;
};

/* Call this at each tick of a running member. */
void checkpoint_tick(struct consensus *consensus);

#endif
