#ifndef RAFT_SHRINK_H
#define RAFT_SHRINK_H

#include <stdint.h>

/* libraft keeps its log in memory: up to 48 MiB after a burst of large entries. Once no command has
 * come for SHRINK_AFTER_MS, a member gives that back. It takes a snapshot if that frees enough, and
 * drops from memory what the snapshot contains. The files of the log stay as they are. Nothing is
 * dropped while another voter still lacks entries. */

struct consensus;

constexpr unsigned SHRINK_AFTER_MS = 3000;
/* A member without a vote may be away for good. But a short cut of its link should not cost it a
 * whole snapshot, so its entries are kept for this long. */
constexpr unsigned SHRINK_LEARNERS_MS = 600000;
/* An idle member keeps less than this after its snapshot, and about as much before it. */
constexpr unsigned SHRINK_BYTES = 1024 * 1024;

struct shrink {
    /* Private. */
    uint64_t n_commands, since_ms; /* The count of applied commands, and when it last changed. */
    bool is_done;
};

/* Each heartbeat interval. */
void shrink_tick(struct consensus *consensus);

#endif
