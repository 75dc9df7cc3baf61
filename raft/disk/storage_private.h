#ifndef RAFT_DISK_STORAGE_PRIVATE_H
#define RAFT_DISK_STORAGE_PRIVATE_H

#include "raft/disk/commit_mark.h"
#include "raft/disk/log_load.h"
#include "raft/disk/log_thread.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/storage.h"
#include "raft/disk/vote_file.h"

/* Shared by storage.c (life, term, log) and storage_snapshot.c; no other file includes it. */

enum incoming_state {
    INCOMING_NONE,
    INCOMING_OPEN,     /* Receiving bytes. */
    INCOMING_CHECKING, /* On the pool. */
    INCOMING_FINISHED,
    INCOMING_INSTALLING
};

struct incoming {
    enum incoming_state state;
    int fd;
    uint64_t index, term, size;
    bool is_dropped; /* While it was checked. */
    struct snapshot_about about;
    struct log_request restart;
    struct storage_snapshot *request; /* The installation under way. */
};

struct storage {
    uv_loop_t *loop;
    char *log_directory, *snapshot_directory;
    uint64_t id;
    size_t entry_max;
    void (*low_space)(void *data, bool is_low);
    void (*vote_stored)(void *data);
    snapshot_content_check check_content;
    void *data;
    struct vote_file vote;    /* The log thread's from storage_load() on. */
    uint64_t term, voted_for; /* As last set. */
    bool has_new_vote;        /* These have not been given to the log thread yet. */
    unsigned n_votes;         /* Requests that it has not finished. */
    struct log_loaded loaded; /* Until storage_load(). */
    struct log_thread log;    /* From storage_load() on. */
    uint64_t first_index, next_index;
    struct snapshot_about newest; /* index 0: there is none. */
    uint64_t damaged_index; /* The index of the snapshot that last failed its check; 0: none. */
    struct incoming incoming;
    struct storage_snapshot *awaits_vote; /* An installation that has not begun; counts as a job. */
    /* The percentiles after so many syncs: sorting at each tick would keep an idle node busy. */
    struct {
        uint64_t syncs, p50_us, p99_us;
    } sorted;
    void (*closed_cb)(void *data);
    void *closed_data;
    int lock_fd;
    unsigned repaired;
    unsigned jobs;            /* Unfinished work on the pool. */
    struct commit_mark mark;  /* As it was at open; */
    struct commit_mark noted; /* and the one being written, */
    uv_work_t mark_work;      /* by this, */
    bool is_marking;          /* if this is set. */
    char cluster[CLUSTER_ID_SIZE + 1];
    bool is_loaded;
    bool is_closing;
    bool needs_restart; /* The log ends before, or contradicts, the newest snapshot. */
};

#endif
