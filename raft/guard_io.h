#ifndef RAFT_GUARD_IO_H
#define RAFT_GUARD_IO_H

#include "base/list.h"
#include "raft/guard.h"

/* Values of raft_progress.state, which libraft's header does not name. */
constexpr int PROGRESS_PROBE = 0;
constexpr int PROGRESS_PIPELINE = 1;
constexpr int PROGRESS_SNAPSHOT = 2;

/* Shared by the two halves of the guard: guard.c handles events of the inner raft_io, guard_io.c
 * the calls of libraft. Private to the guard. */

/* A write of entries on its way to the disk. */
struct guard_append {
    struct raft_io_append request;
    struct list link;
    struct guard *guard;
    struct raft_io_append *outer;
    raft_io_append_cb cb;
    raft_term term;
    raft_index first; /* Index of the first entry that is still valid (truncation changes it). */
    raft_index checked;
    uint64_t size; /* Bytes of data. */
    bool is_follower;
};

/* A snapshot on its way to the disk: taken here, or sent by the leader. */
struct guard_put {
    struct raft_io_snapshot_put request;
    struct guard *guard;
    struct raft_io_snapshot_put *outer;
    raft_io_snapshot_put_cb cb;
    raft_term term;
    raft_index index;
    bool is_install;
};

static inline struct raft *guard_raft(const struct guard *guard)
{
    return guard->io.data;
}

/* In libraft's log, a ring whose first entry is offset + 1. NULL: not in the log (any more). */
static inline const struct raft_entry *guard_entry_at(struct raft *raft, raft_index index)
{
    const struct raft_log *log = &raft->log;

    if (index <= log->offset || index > raft_last_index(raft)) {
        return NULL;
    }
    return &log->entries[(log->front + (size_t)(index - 1 - log->offset)) % log->size];
}

/* The original indexes of the configuration that guard_configuration_hide() has hidden. */
struct guard_hidden {
    raft_index committed, uncommitted; /* uncommitted 0: nothing is hidden. */
};

/* Put the guard between inner and a raft that is not initialised yet, or of a fixture not yet
 * started. */
void guard_init(struct guard *guard, struct raft_io *inner);

#endif
