#ifndef NODE_CLUSTER_MOUNT_TABLE_H
#define NODE_CLUSTER_MOUNT_TABLE_H

#include <limits.h>

/* Tells an empty mount point from an empty disk, as far as the machine's tables can. */

/* The paths of two files in the format of fstab(5). */
struct mount_table_files {
    const char *wanted, *mounted;
};

#define MOUNT_TABLE_FILES ((struct mount_table_files){"/etc/fstab", "/proc/self/mounts"})

/* Returns true if a disk is wanted at the directory or above it, and is not mounted. It writes the
 * place of that disk to mount_point, or else "". It returns false if a file cannot be read. */
bool mount_table_lacks(struct mount_table_files files, const char *directory,
                       char mount_point[PATH_MAX]);

#endif
