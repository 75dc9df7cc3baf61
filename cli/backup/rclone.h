#ifndef CLI_BACKUP_RCLONE_H
#define CLI_BACKUP_RCLONE_H

#include "base/error.h"

#include <stdint.h>

/* Storage that the program rclone supports, such as buckets. remote: "REMOTE:PATH", as configured
 * in the user's rclone. Paths are relative to it. A list is a file with one path a line. rclone
 * prints details of errors on stderr.
 *
 * ERROR_UNSUPPORTED: rclone is not installed; ERROR_IO: it failed. */

/* Archived files are in a storage class that cannot be read, such as GLACIER. */
enum rclone_files { RCLONE_READABLE = 1, RCLONE_ARCHIVED = 2, RCLONE_ALL = 3 };

/* Create the remote's bucket if it is missing and the login may. Call it before the first write,
 * and before other threads run. */
void rclone_prepare(const char *remote);
/* Copy all files of a local directory to the remote. rclone does not read their sizes back from
 * S3, so list the files before you rely on them. */
enum error rclone_send(const char *remote, const char *directory, struct reason *why);
/* Copy the listed files into a local directory. Missing ones are skipped. If some cannot be read,
 * this fails after it has copied the others. */
enum error rclone_fetch(const char *remote, const char *list, const char *directory,
                        struct reason *why);
/* Visit the files below a directory such as "blobs". */
enum error rclone_list(const char *remote, const char *below, enum rclone_files which,
                       void (*visit)(void *data, const char *path, uint64_t size), void *data,
                       struct reason *why);
/* The same for the files of a list. */
enum error rclone_list_named(const char *remote, const char *list, enum rclone_files which,
                             void (*visit)(void *data, const char *path, uint64_t size), void *data,
                             struct reason *why);
enum error rclone_move(const char *remote, const char *from, const char *to, struct reason *why);
enum error rclone_remove(const char *remote, const char *list, struct reason *why);

#endif
