#ifndef RAFT_DISK_SEGMENT_PREPARER_H
#define RAFT_DISK_SEGMENT_PREPARER_H

#include "base/error.h"

#include <stdint.h>
#include <uv.h>

/* The second thread of the log: it prepares the next segment, and removes segments that a snapshot
 * has replaced, so that neither delays a commit.
 *
 * When the disk is too full for the next segment, the preparer reports that and tries again each
 * second. If the log reaches the end of its segment meanwhile, it waits (raft/guard.h limits the
 * waiting entries). Any other failure stops the process. */

struct segment_preparer {
    /* Private. */
    uv_thread_t thread;
    uv_mutex_t lock;
    uv_cond_t changed;
    const char *directory;
    uint64_t file_size;
    uint64_t want; /* Number of the segment to prepare. */
    int ready_fd;  /* Prepared and not taken yet; -1: none. */
    uint64_t remove_from, remove_end;
    bool is_low;
    bool is_missed; /* The log is waiting for a segment. */
    bool is_stopping, is_given_up;
    void (*low_changed)(void *data); /* On the preparer's thread. */
    void *data;
};

/* Start the thread: it prepares segment number first. directory outlives the preparer. */
void segment_preparer_start(struct segment_preparer *preparer, const char *directory,
                            uint64_t file_size, uint64_t first, void (*low_changed)(void *data),
                            void *data);
/* Wait for the prepared segment and take it; the preparer begins the next one at once. ERROR_BUSY,
 * about every second: the disk is full; remove unneeded segments and call again. ERROR_FULL: the
 * same, after segment_preparer_give_up(). */
enum error segment_preparer_take(struct segment_preparer *preparer, uint64_t number, int *fd);
/* Remove the segments below end, oldest first. first: the oldest existing one. */
void segment_preparer_remove(struct segment_preparer *preparer, uint64_t first, uint64_t end);
/* Stop waiting for a segment on a full disk: the log is about to stop. */
void segment_preparer_give_up(struct segment_preparer *preparer);
bool segment_preparer_is_low(struct segment_preparer *preparer);
/* Wait for the thread; the prepared segment is removed. */
void segment_preparer_stop(struct segment_preparer *preparer);

#endif
