#ifndef RAFT_DISK_LOG_THREAD_H
#define RAFT_DISK_LOG_THREAD_H

#include "base/list.h"
#include "base/mailbox.h"
#include "raft/disk/log_load.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_preparer.h"
#include "raft/disk/sync_times.h"
#include "raft/disk/vote_file.h"

#include <raft.h>
#include <sys/types.h>
#include <uv.h>

/* The thread that writes and syncs the log. The loop queues requests in the order that they must
 * have on disk. The thread puts all waiting requests into one batch (up to a slot's size), writes
 * it, syncs once, and returns the requests to the loop in the same order. Only a vote may overtake
 * earlier requests, so that a member whose disk is full can still vote.
 *
 * A failed write or sync stops the process, because the state of the disk is unknown then, and a
 * second sync could falsely succeed.
 *
 * Files that vanish do not stop it, because the process then has the last copy of their content.
 * The thread writes the vote again, and leaves a lost segment for a new one. It drops the lost
 * segments as soon as a snapshot covers them. If it cannot do that, it waits and stores nothing. */

enum log_request_kind {
    LOG_APPEND,
    LOG_TRUNCATE, /* Entries from index on are gone. */
    LOG_RESTART,  /* All entries are gone, the next one is index. */
    LOG_TRIM,     /* Entries below index are no longer needed. */
    LOG_ROLL,     /* Later entries go into a new segment. */
    LOG_VOTE      /* Store term and vote. */
};

struct log_request {
    /* Private to log_thread.c once queued. */
    struct list link;
    enum log_request_kind kind;
    uint64_t index; /* LOG_APPEND: of entries[0]. */
    const struct raft_entry *entries;
    unsigned n, done;
    uint64_t term, vote;
    /* On the loop, once it is durable (LOG_TRIM: once it is handled). The owner frees it. */
    void (*cb)(struct log_request *request);
};

/* The newest snapshot, on which the log depends. */
struct log_base {
    uint64_t index, term, size; /* index 0: there is no snapshot. */
};

/* The result of the last log_thread_check(). */
struct log_losses {
    bool needs_snapshot; /* The next start would fail, or lose entries, without a new snapshot. */
    uint64_t base_index; /* The snapshot for which that was found. */
    bool is_base_lost;   /* That snapshot is one of the lost files. */
    bool is_blocked;     /* Lost files cannot be replaced, so nothing is stored. */
};

struct log_thread {
    /* Private. */
    uv_thread_t thread;
    uv_mutex_t lock;
    uv_cond_t wake;
    struct mailbox mailbox;
    struct task events;          /* Wakes the loop. */
    bool has_events;             /* Under the lock: it is on its way. */
    struct list queue, finished; /* Under the lock. */
    struct list votes;           /* Under the lock. */
    uint64_t
        busy_ms; /* Under the lock: when the work under way began or last progressed; 0: idle. */
    struct sync_times times;  /* Under the lock. */
    uint64_t log_bytes;       /* Under the lock. */
    bool is_stopping;         /* Under the lock. */
    bool wants_check;         /* Under the lock. */
    struct log_base base;     /* Under the lock. */
    struct log_losses losses; /* Under the lock. */
    /* Only for the log thread while it runs. */
    dev_t device, snapshot_device; /* The devices of the two directories at the start. */
    const char *directory, *snapshot_directory;
    uint64_t lost_base; /* The index of the last snapshot whose loss was logged. */
    struct vote_file *vote;
    struct segment_header segment;
    struct log_position position;
    struct segment_list segments;
    int fd;
    struct batch batch;
    struct list written; /* In the batch, not synced yet. */
    struct list taken;   /* Taken from the queue, not begun yet. */
    bool is_cutting;     /* A truncation or restart is under way. */
    struct segment_preparer preparer;
    /* Only for the loop. */
    void (*low_space)(void *data, bool is_low);
    bool said_low;
    void (*closed_cb)(void *data);
    void *data;
};

/* Takes file, segments and position from loaded. The directories and vote outlive the thread,
 * which alone uses vote from now on. low_space: as struct storage_options. */
void log_thread_start(struct log_thread *log, uv_loop_t *loop, const char *directory,
                      const char *snapshot_directory, struct vote_file *vote,
                      struct log_loaded *loaded, void (*low_space)(void *data, bool is_low),
                      void *data);
/* The log owns the request until its callback. */
void log_thread_queue(struct log_thread *log, struct log_request *request);
/* Finish the queued requests (their callbacks still run) and stop both threads. log ends with
 * closed_cb, on the loop. */
void log_thread_stop(struct log_thread *log, void (*closed_cb)(void *data), void *data);

/* From the loop. */
/* Asks the thread to look whether the vote, the segments and the snapshot are still there. */
void log_thread_check(struct log_thread *log, const struct log_base *base);
struct log_losses log_thread_losses(struct log_thread *log);
void log_thread_times(struct log_thread *log, struct sync_times *out);
uint64_t log_thread_bytes(struct log_thread *log);
bool log_thread_is_low(struct log_thread *log);
/* How long the thread has waited for the disk, in milliseconds; 0 if it is idle or lacks space. */
uint64_t log_thread_wait_ms(struct log_thread *log);

#endif
