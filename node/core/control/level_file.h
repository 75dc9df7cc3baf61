#ifndef NODE_CORE_CONTROL_LEVEL_FILE_H
#define NODE_CORE_CONTROL_LEVEL_FILE_H

#include "base/error.h"

/* The file meta/level of a data directory repeats the cluster's feature level. `serve --check` of
 * another version reads it, because no second process may open the catalog of a running node. A
 * start still judges by the catalog. */

struct catalog;

/* The highest level that this program supports. */
unsigned program_level(void);

/* Write the file if the catalog's level is above it. *known is the level that was last handled, and
 * 0 at first; until the level rises, further calls do not touch the disk. A failure is logged. */
void level_file_update(const char *data_dir, struct catalog *catalog, unsigned *known);
/* ERROR_UNSUPPORTED: the file has a level above this program's. Changes nothing. */
enum error level_file_check(const char *data_dir, struct reason *why);
/* False also if there is no such file, as in a node that has just joined. */
bool level_file_has_floor(const char *data_dir);

#endif
