#ifndef RAFT_DISK_LOG_CREATE_H
#define RAFT_DISK_LOG_CREATE_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* A new log: its first segment, then the vote file, whose presence marks the log as complete.
 * Blocking. */

struct log_beginning {
    const char *cluster;
    uint64_t member;
    uint64_t next_index;   /* The first entry's index: 1, or the one after a snapshot. */
    uint64_t term;         /* 0, or at least the snapshot's. */
    size_t entry_max;      /* As in struct storage_options, but not 0; */
    uint64_t segment_size; /* the same. */
};

/* The directory must not have a log yet. ERROR_FULL, ERROR_IO. */
enum error log_create(const char *directory, const struct log_beginning *beginning,
                      struct reason *why);

#endif
