#include "node/cluster/data_path.h"

#include "base/assert.h"
#include "base/error.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

void data_path_join(const char *directory, const char *name, char path[DATA_PATH_SIZE])
{
    CHECK(snprintf(path, DATA_PATH_SIZE, "%s/%s", directory, name) < DATA_PATH_SIZE);
}

bool data_path_exists(const char *directory, const char *name)
{
    char path[DATA_PATH_SIZE];

    data_path_join(directory, name, path);
    return access(path, F_OK) == 0;
}

static int is_file_cb(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)path, (void)status, (void)place;
    return kind == FTW_F;
}

bool data_path_has_files(const char *directory, const char *name)
{
    char path[DATA_PATH_SIZE], below[DATA_PATH_SIZE];

    data_path_join(directory, name, path);
    data_path_join(path, ".", below); /* The name may be a link to another disk. */
    return nftw(below, is_file_cb, 16, FTW_PHYS) == 1;
}

enum error data_path_move(const char *directory, const char *from, const char *to,
                          struct reason *why)
{
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE];

    data_path_join(directory, from, source);
    data_path_join(directory, to, target);
    return rename(source, target) == 0 || errno == ENOENT
               ? OK
               : fail_errno(why, errno, "move %s to %s", source, target);
}

static int remove_one(const char *path, const struct stat *, int kind, struct FTW *)
{
    (void)kind;
    return remove(path);
}

enum error data_path_remove(const char *directory, const char *name, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(directory, name, path);
    return nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT
               ? OK
               : fail_errno(why, errno, "remove %s", path);
}
