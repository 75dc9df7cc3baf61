#include "node/cluster/mount_table.h"

#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int LINE_MAX_SIZE = 4096;

/* A path that does not exist stays as it is, without slashes at its end. */
static void resolve(const char *path, char out[PATH_MAX])
{
    size_t size = strlen(path);

    if (realpath(path, out) == NULL) {
        while (size > 1 && path[size - 1] == '/') {
            size--;
        }
        snprintf(out, PATH_MAX, "%.*s", (int)size, path);
    }
}

/* It is false for the root, which is always mounted. */
static bool covers(const char *mount_point, const char *directory)
{
    size_t size = strlen(mount_point);

    return size > 1 && strncmp(mount_point, directory, size) == 0 &&
           (directory[size] == '\0' || directory[size] == '/');
}

/* Writes the deepest mount point in the table that covers the directory, or "" if none does.
 * Returns false if the table cannot be read. */
static bool find_deepest(const char *table, bool resolves, const char *directory,
                         char out[PATH_MAX])
{
    FILE *file = setmntent(table, "re");
    char line[LINE_MAX_SIZE], resolved[PATH_MAX];
    struct mntent entry;

    out[0] = '\0';
    if (file == NULL) {
        return false;
    }
    while (getmntent_r(file, &entry, line, sizeof line) != NULL) {
        const char *place = entry.mnt_dir;

        /* A look at the place of a network file system could hang. */
        if (resolves && place[0] == '/' && strchr(entry.mnt_fsname, ':') == NULL &&
            strncmp(entry.mnt_fsname, "//", 2) != 0) {
            resolve(place, resolved);
            place = resolved;
        }
        if (covers(place, directory) && strlen(place) > strlen(out)) {
            snprintf(out, PATH_MAX, "%s", place);
        }
    }
    endmntent(file);
    return true;
}

bool mount_table_lacks(struct mount_table_files files, const char *directory,
                       char mount_point[PATH_MAX])
{
    char resolved[PATH_MAX], mounted[PATH_MAX];

    resolve(directory, resolved);
    if (find_deepest(files.wanted, true, resolved, mount_point) && mount_point[0] != '\0' &&
        find_deepest(files.mounted, false, resolved, mounted) &&
        strlen(mounted) < strlen(mount_point)) {
        return true;
    }
    mount_point[0] = '\0';
    return false;
}
