#ifndef BASE_DISK_WATCH_H
#define BASE_DISK_WATCH_H

#include <stddef.h>
#include <stdint.h>

/* Finds out whether disks work, also while nothing else uses them. A thread writes, syncs and reads
 * one block on each file system, in a file without a name, and checks that each directory still
 * exists and may be written. Only that thread waits for the disks: disk_watch_look() compares
 * times, and never does. */

struct disk_watch;

constexpr unsigned DISK_WATCH_MS = 1000; /* The pause between two probes. */
constexpr unsigned DISK_WATCH_DIRECTORIES = 5;

struct disk_state {
    /* The age of the probe under way, or the time that the last two both took if that is more. */
    uint64_t wait_ms;
    int failure; /* The errno with which the last two probes failed, or 0. A full disk works. */
    const char *directory; /* Where the last one failed; valid until the watch is closed. */
};

/* names: at most DISK_WATCH_DIRECTORIES directories below root; all are copied. One that does not
 * exist yet is taken to be on the file system of the first, and is not watched. */
struct disk_watch *disk_watch_open(const char *root, const char *const *names, size_t n);
/* From any thread. */
struct disk_state disk_watch_look(struct disk_watch *watch);
/* Waits for the probe under way, and frees the watch. */
void disk_watch_close(struct disk_watch *watch);

#endif
