#ifndef RAFT_SURVIVING_STATE_H
#define RAFT_SURVIVING_STATE_H

#include "base/error.h"
#include "raft/consensus.h"

#include <stdint.h>

/* Reads the surviving state of a log after the cluster has lost its majority, and begins a new log
 * with it. For a member that is not running: no loop, no network, no change to the old files. */

struct surviving_state_options {
    const char *directory, *cluster; /* As in struct consensus_options. */
    uint64_t id;
    struct machine machine; /* Empty, or with a state of this log. */
    /* Called after the machine has applied an entry that was not known to be committed: the lost
     * members may never have agreed to it. */
    void (*uncommitted)(void *data, const struct entry *entry, const struct buffer *results);
    /* The index of the first entry that must not be applied, or 0 to apply all. The machine must
     * not have that entry yet. */
    uint64_t before;
    /* Called in order for each entry with commands from `before` on, if that is not 0. An entry
     * that cannot be decoded has no commands and no time. */
    void (*given_up)(void *data, const struct entry *entry);
    void *data;
};

struct surviving_state {
    uint64_t committed;             /* Entries up to this index are known to be committed. */
    uint64_t last_index, last_term; /* The index and term of the last entry in the state. */
    uint64_t last_ms;               /* Its time, by the cluster's clock; 0: unknown. */
    /* The last readable entry from `before` on. Both are 0 if there is none. */
    uint64_t given_up_index, given_up_term;
    /* The damage, if any, and the last entry that is known to have existed (0: no further one). */
    struct reason damage;
    uint64_t lost_index;
    unsigned voters;       /* In the newest configuration; */
    bool is_voter;         /* is this member one of them? */
    uint64_t segment_size; /* The size of the log's last segment; 0: unknown. */
};

/* Brings the machine to the newest state that the directory has: it restores the newest intact
 * snapshot unless the machine is further, and then applies the log, past damage if need be,
 * committed or not. The machine's own state or a snapshot is enough without a log.
 *
 * ERROR_NOT_FOUND: there is no state at all, or none from before options->before. ERROR_FOREIGN: of
 * another member. ERROR_UNSUPPORTED: a newer version wrote it. ERROR_CORRUPT: not even the
 * beginning is readable. */
enum error surviving_state_apply(const struct surviving_state_options *options,
                                 struct surviving_state *out, struct reason *why);

struct surviving_state_founder {
    const char *directory; /* Without log/ and snapshots/. */
    const char *cluster;   /* The new cluster's id. */
    uint64_t id;
    const char *address;    /* Where peers will reach this member. */
    struct machine machine; /* Its state begins the new log. */
    uint64_t term;          /* The term of the machine's last applied entry. */
    uint64_t segment_size;  /* 0: LOG_SEGMENT_DEFAULT. */
};

/* Make the log of a new cluster: a snapshot of the machine, with this member as the one voter.
 * ERROR_FULL, ERROR_IO. */
enum error surviving_state_bootstrap(const struct surviving_state_founder *founder,
                                     struct reason *why);

#endif
