#ifndef CLI_BACKUP_SCRATCH_H
#define CLI_BACKUP_SCRATCH_H

#include "base/error.h"

#include <limits.h>

/* Temporary directories for large files, in $TMPDIR or /var/tmp. They are removed soon after the
 * program ends, even if it was killed. */

/* Call this on the main thread. */
enum error scratch_make(char path[PATH_MAX], struct reason *why);
/* Remove the directory and its content. */
void scratch_remove(const char *path);

#endif
