#ifndef NODE_CLUSTER_DATA_PATH_H
#define NODE_CLUSTER_DATA_PATH_H

#include "base/error.h"

/* Paths inside a node's data directory. Each name is relative to the directory. These functions
 * block, and do not sync the directory. */

constexpr int DATA_PATH_SIZE = 768;

/* Writes directory/name to path. The result must fit, which it does for every valid data_dir. */
void data_path_join(const char *directory, const char *name, char path[DATA_PATH_SIZE]);
bool data_path_exists(const char *directory, const char *name);
/* Returns true if there is a file at any depth below that name. */
bool data_path_has_files(const char *directory, const char *name);
/* Renames a file or directory. A missing source is no error, because an interrupted earlier attempt
 * may have moved it. */
enum error data_path_move(const char *directory, const char *from, const char *to,
                          struct reason *why);
/* Removes a file, or a directory with its content, without following symbolic links. A missing one
 * is no error. */
enum error data_path_remove(const char *directory, const char *name, struct reason *why);

#endif
