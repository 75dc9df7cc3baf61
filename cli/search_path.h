#ifndef CLI_SEARCH_PATH_H
#define CLI_SEARCH_PATH_H

#include <limits.h>

/* Finds a program by its path, or by its name in PATH, as a shell does. Returns false if there is
 * no such file that this user may execute. */
bool search_path_find(const char *program, char path[PATH_MAX]);

#endif
