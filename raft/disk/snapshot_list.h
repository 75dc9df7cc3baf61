#ifndef RAFT_DISK_SNAPSHOT_LIST_H
#define RAFT_DISK_SNAPSHOT_LIST_H

#include "base/error.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

/* The directory of snapshots: names, listing, checking and pruning. Blocking; any thread. */

struct snapshot_about;

struct snapshot_name {
    uint64_t index, term;
};

struct snapshot_names {
    struct snapshot_name *items; /* Newest first. */
    size_t n;
};

/* "<directory>/<prefix>-<index>-<term>". */
void snapshot_path(const char *directory, const char *prefix, uint64_t index, uint64_t term,
                   char out[PATH_MAX]);
enum error snapshot_names_read(const char *directory, struct snapshot_names *out,
                               struct reason *why);
void snapshot_names_release(struct snapshot_names *names);
/* Keep the newest `keep` snapshots and remove the others. *previous: index of the oldest one kept;
 * 0: none. */
enum error snapshot_list_prune(const char *directory, size_t keep, uint64_t *previous,
                               struct reason *why);
/* Read a whole snapshot file and check it, its configuration too: it must be the snapshot of name.
 * If OK, fills about (the caller releases it). ERROR_CORRUPT, ERROR_FOREIGN, ERROR_IO. */
enum error snapshot_check(const char *path, const char *cluster, const struct snapshot_name *name,
                          struct snapshot_about *about, struct reason *why);
/* Find the newest intact snapshot, checking every byte. Fills about if *found (the caller releases
 * it). *n_damaged: the number of newer, damaged ones; why names the newest of them. ERROR_FOREIGN,
 * ERROR_IO. */
enum error snapshot_list_newest(const char *directory, const char *cluster,
                                struct snapshot_about *about, bool *found, size_t *n_damaged,
                                struct reason *why);

#endif
