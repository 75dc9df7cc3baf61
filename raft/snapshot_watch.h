#ifndef RAFT_SNAPSHOT_WATCH_H
#define RAFT_SNAPSHOT_WATCH_H

#include "raft/disk/storage.h"

/* Keeps a member's newest snapshot usable, for its own rebuild and for members that are behind. It
 * verifies the file at intervals and after a failed transfer, and takes a new snapshot from the
 * machine if the file is damaged. raft/health.h replaces files that are missing. */

struct consensus;

struct snapshot_watch {
    /* Private. */
    struct storage_snapshot request;
    bool is_busy, wants_new;
    uint64_t began_ms, due_ms; /* By the loop's clock. due_ms is 0 before the first tick. */
    uint64_t rest_until_ms;    /* A failed transfer causes no check before this time. */
    uint64_t interval_ms;
    uint64_t content_index; /* The index of the last snapshot whose content was checked too. */
};

/* Call this at each tick of a running member. */
void snapshot_watch_tick(struct consensus *consensus);

#endif
