#ifndef BASE_DISK_WATCH_H
#define BASE_DISK_WATCH_H

#include <stddef.h>
#include <stdint.h>

/* Finds out whether disks work, also while nothing else uses them. A thread writes, syncs and reads
 * one block on each file system, in a file without a name. Only that thread waits for the disks:
 * disk_watch_look() compares times, and never does. */

struct disk_watch;

#define DISK_WATCH_MS          1000u /* The pause between two probes. */
#define DISK_WATCH_DIRECTORIES 4u

struct disk_state {
    /* The age of the probe under way or, if that is longer, the time that the last two both took.
     */
    uint64_t wait_ms;
    int failure; /* The errno with which the last two probes failed, or 0. A full disk works. */
};

/* directories: at most DISK_WATCH_DIRECTORIES, copied. Each file system is probed once. One that
 * does not exist yet is taken to be on that of the first. */
struct disk_watch *disk_watch_open(const char *const *directories, size_t n);
/* From any thread. */
struct disk_state disk_watch_look(struct disk_watch *watch);
/* Waits for the probe under way, and frees the watch. */
void disk_watch_close(struct disk_watch *watch);

#endif
