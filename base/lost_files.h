#ifndef BASE_LOST_FILES_H
#define BASE_LOST_FILES_H

#include "base/error.h"

#include <stdint.h>
#include <sys/types.h>

/* Finds out whether somebody has deleted, truncated or replaced files under a running member.
 * Writes to such a file go on succeeding, but the next start would not find them. These functions
 * block. */

/* Returns true if the path does not exist, has another size in bytes, or names another file than
 * the open descriptor fd. Pass -1 for a file that is not open. Any other failure to look is a fault
 * of the disk, which base/disk_watch.h reports. */
bool lost_file(const char *path, uint64_t size, int fd);

/* The file system of a directory, or 0 if the directory cannot be examined. */
dev_t lost_directory_device(const char *path);
/* Creates the directory again if it was deleted, but not its parent. Fails with ERROR_IO if the
 * path does not lead to `device` any more: files that are written below an empty mount point would
 * disappear when the disk is mounted again. */
enum error lost_directory_restore(const char *path, dev_t device, struct reason *why);

#endif
