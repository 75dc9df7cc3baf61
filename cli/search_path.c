#include "cli/search_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_program(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

bool search_path_find(const char *program, char path[PATH_MAX])
{
    const char *folders = getenv("PATH");

    if (strchr(program, '/') != NULL) {
        return realpath(program, path) != NULL && is_program(path);
    }
    while (folders != NULL && folders[0] != '\0') {
        size_t size = strcspn(folders, ":");

        if (snprintf(path, PATH_MAX, "%.*s/%s", (int)size, folders, program) < PATH_MAX &&
            is_program(path)) {
            return true;
        }
        folders += size + (folders[size] == ':');
    }
    return false;
}
