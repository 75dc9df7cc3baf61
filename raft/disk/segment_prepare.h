#ifndef RAFT_DISK_SEGMENT_PREPARE_H
#define RAFT_DISK_SEGMENT_PREPARE_H

#include "base/error.h"

#include <stdint.h>

struct segment_header;

/* Create the file of a segment as "spare-<number>": all zeros, synced. ERROR_FULL;
 * ERROR_NOT_FOUND: the directory is gone. */
enum error segment_prepare(const char *directory, uint64_t number, uint64_t file_size, int *fd,
                           struct reason *why);
/* Turn a prepared file into a segment: write and sync the header, rename the file, sync the
 * directory. ERROR_NOT_FOUND: the prepared file was deleted. */
enum error segment_activate(const char *directory, int fd, const struct segment_header *header,
                            struct reason *why);

#endif
