#include "node/cluster/member_parts.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/log.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *const member_parts[MEMBER_PARTS_N] = {"log", "snapshots", "meta", "tls"};

static void join_aside(const char *directory, const char *name, char path[DATA_PATH_SIZE])
{
    CHECK(snprintf(path, DATA_PATH_SIZE, "%s/" MEMBER_PARTS_ASIDE "/%s", directory, name) <
          DATA_PATH_SIZE);
}

static bool is_link(const char *path)
{
    struct stat info;

    return lstat(path, &info) == 0 && S_ISLNK(info.st_mode);
}

/* A bind mount may be on the same device. */
bool member_parts_stays_in_place(const char *directory, const char *path)
{
    struct stat part, root;
    struct statx info;

    if (stat(path, &part) != 0 || stat(directory, &root) != 0) {
        return false;
    }
    return is_link(path) || part.st_dev != root.st_dev ||
           (statx(AT_FDCWD, path, 0, 0, &info) == 0 &&
            (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0);
}

/* Parts are flat directories of files, apart from the lost+found of a mount. */
enum error member_parts_copy(const char *from, const char *to, struct reason *why)
{
    DIR *dir = opendir(from);
    const struct dirent *item;
    enum error error = OK;

    if (dir == NULL) {
        return fail_errno(why, errno, "read %s", from);
    }
    while (error == OK && (item = readdir(dir)) != NULL) {
        char path[DATA_PATH_SIZE + 256];
        struct stat info;

        snprintf(path, sizeof path, "%s/%s", from, item->d_name);
        if (stat(path, &info) != 0 || S_ISREG(info.st_mode)) {
            error = durable_copy(path, to, item->d_name, why);
        }
    }
    closedir(dir);
    return error == OK ? durable_sync_directory(to, why) : error;
}

enum error member_parts_begin(const char *directory, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = data_path_remove(directory, MEMBER_PARTS_ASIDE, why);

    data_path_join(directory, MEMBER_PARTS_ASIDE, path);
    return error == OK ? durable_make_directory(path, why) : error;
}

enum error member_parts_copy_aside(const char *directory, struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i < MEMBER_PARTS_N && error == OK; i++) {
        char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE];

        data_path_join(directory, member_parts[i], source);
        join_aside(directory, member_parts[i], target);
        if (member_parts_stays_in_place(directory, source)) {
            error = durable_make_directory(target, why);
            error = error == OK ? member_parts_copy(source, target, why) : error;
        }
    }
    if (error != OK && member_parts_begin(directory, NULL) != OK) {
        LOG_WARN("the incomplete copy in %s/" MEMBER_PARTS_ASIDE " could not be removed",
                 directory);
    }
    return error;
}

/* The root cannot be removed, and entries created by mkfs stay. */
static int empty_one(const char *path, const struct stat *, int kind, struct FTW *at)
{
    (void)kind;
    return at->level == 0 || (at->level == 1 && strcmp(path + at->base, "lost+found") == 0) ||
                   remove(path) == 0
               ? 0
               : -1;
}

enum error member_parts_put_aside(const char *directory, const char *name, struct reason *why)
{
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE], content[DATA_PATH_SIZE + 2];

    data_path_join(directory, name, source);
    join_aside(directory, name, target);
    if (!member_parts_stays_in_place(directory, source)) {
        if (rename(source, target) == 0 || errno == ENOENT) {
            return OK;
        }
        if (errno != EXDEV && errno != EBUSY) {
            return fail_errno(why, errno, "move %s to %s", source, target);
        }
    }
    if (access(target, F_OK) != 0) {
        LOG_WARN("%s cannot be moved to %s, so its old content is not kept", source, target);
    }
    snprintf(content, sizeof content, "%s/.", source); /* This follows a link. */
    return nftw(content, empty_one, 8, FTW_DEPTH | FTW_PHYS) == 0
               ? OK
               : fail_errno(why, errno, "empty %s", source);
}

enum error member_parts_end(const char *directory, const char *name, struct reason *why)
{
    char source[DATA_PATH_SIZE], aside[DATA_PATH_SIZE];
    struct reason failure;

    /* It is copied, because quarantine/ may be on the disk of the blobs. */
    data_path_join(directory, name, source);
    data_path_join(directory, MEMBER_PARTS_ASIDE, aside);
    if (durable_copy(source, aside, IDENTITY_FILE, &failure) != OK) {
        LOG_WARN("the identity of the former member is not kept: %s", failure.text);
    }
    return data_path_remove(directory, name, why);
}
