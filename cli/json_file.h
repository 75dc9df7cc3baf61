#ifndef CLI_JSON_FILE_H
#define CLI_JSON_FILE_H

#include <jansson.h>

/* Small JSON files of the user who runs the command: settings of clients, and keys. New files are
 * readable by their owner only. */

bool json_file_exists(const char *path);
/* Read a JSON object; an empty one if there is no file. The caller releases *out (json_decref).
 * CLI_FAILED after a message: the file cannot be read, or is no JSON object, and must not be
 * overwritten. */
int json_file_read(const char *path, json_t **out);
/* Replace the file, or the target if it is a symbolic link; creates missing directories. CLI_OK, or
 * CLI_FAILED after a message. */
int json_file_write(const char *path, const json_t *content);

/* Lock the file before you read, change and write it, or simultaneous changes by other commands are
 * lost. The lock is a file beside it, which stays. CLI_OK: pass *lock to json_file_unlock(). Where
 * no lock is possible, such as in a read-only directory, the lock has no effect. CLI_FAILED after a
 * message: another command has held the lock for seconds. */
int json_file_lock(const char *path, int *lock);
void json_file_unlock(int lock);

#endif
