#ifndef NODE_CONTENT_UPKEEP_FILE_DELETER_H
#define NODE_CONTENT_UPKEEP_FILE_DELETER_H

#include <stdint.h>

/* Removes this node's files after a collection: it goes through the list of drops, after each start
 * of the node from the beginning, and removes the files of content that was not pushed again. In
 * addition, a slow walk over the blob directories, one at a time, finds files that the catalog does
 * not know (from refused or unfinished pushes, or from drops that are no longer listed), and
 * proposes to list them as dropped once they are older than a grace period. One per node, on the
 * loop of worker 0; the disk work runs in libuv's pool. */

struct file_deleter;
struct worker;

struct file_deleter_options {
    struct worker *worker;
    uint64_t interval_ms;     /* Between two directories of the walk. */
    unsigned quarantine_days; /* Time to keep damaged files. */
};

void file_deleter_open(const struct file_deleter_options *options, struct file_deleter **out);
void file_deleter_close(struct file_deleter *deleter, void (*closed_cb)(void *data), void *data);

struct file_deleter_status {
    uint64_t files, bytes; /* Removed since the start of the process. */
    uint64_t unknown;      /* Found by the walk. */
    bool is_behind;        /* Some listed drops are still to be handled. */
};

/* Any thread may call it. */
void file_deleter_status(struct file_deleter *deleter, struct file_deleter_status *out);

#endif
