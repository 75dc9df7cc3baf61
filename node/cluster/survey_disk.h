#ifndef NODE_CLUSTER_SURVEY_DISK_H
#define NODE_CLUSTER_SURVEY_DISK_H

#include "base/error.h"

#include <stdint.h>

/* Checks that a member's files can be exchanged for those of a new cluster
 * (node/cluster/recovery_files.h), while the old member still exists. The functions block, and
 * change nothing. They return ERROR_FULL if a part with a disk of its own would not fit there, and
 * the error of the system if a directory cannot be read or written. */

/* In bytes, on the disk of the data directory. */
struct survey_space {
    uint64_t available, needed;
};

/* For a running member. It estimates the new files from the present ones. It does not compare the
 * two numbers, because the member may receive a larger state than its own. */
enum error survey_disk_estimate(const char *directory, struct survey_space *out,
                                struct reason *why);
/* For a member whose new files are complete in recovery/. */
enum error survey_disk_check_made(const char *directory, struct reason *why);

#endif
