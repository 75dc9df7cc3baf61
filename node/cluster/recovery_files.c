#include "node/cluster/recovery_files.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define ASIDE  "quarantine/member"
#define FORMER RECOVERY_DIRECTORY "/former.json"

static enum error sync_part(const char *directory, const char *name, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(directory, name, path);
    return durable_sync_directory(path, why);
}

/* The root cannot be removed, and entries created by mkfs stay. */
static int empty_one(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)info;
    (void)kind;
    return at->level == 0 || (at->level == 1 && strcmp(path + at->base, "lost+found") == 0) ||
                   remove(path) == 0
               ? 0
               : -1;
}

bool recovery_is_interrupted(const char *directory)
{
    return !data_path_exists(directory, IDENTITY_FILE) && data_path_exists(directory, FORMER);
}

enum error recovery_files_begin(const char *directory, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = recovery_files_drop(directory, why);

    data_path_join(directory, RECOVERY_DIRECTORY, path);
    return error == OK ? durable_make_directory(path, why) : error;
}

enum error recovery_files_drop(const char *directory, struct reason *why)
{
    PRE(!recovery_is_interrupted(directory));
    return data_path_remove(directory, RECOVERY_DIRECTORY, why);
}

enum error recovery_files_commit(const char *directory, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = data_path_remove(directory, ASIDE, why);

    data_path_join(directory, ASIDE, path);
    if (error == OK) {
        error = durable_make_directory(path, why);
    }
    if (error == OK) {
        error = sync_part(directory, RECOVERY_DIRECTORY, why);
    }
    FAILPOINT("recovery.before_commit");
    if (error == OK) {
        error = data_path_move(directory, IDENTITY_FILE, FORMER, why);
    }
    if (error == OK) {
        error = sync_part(directory, RECOVERY_DIRECTORY, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.after_commit");
    return error;
}

/* --- parts ------------------------------------------------------------------------------------ */

/* Parts are flat directories of files. */
static enum error copy_files(const char *from, const char *to, struct reason *why)
{
    DIR *dir = opendir(from);
    const struct dirent *item;
    enum error error = OK;

    if (dir == NULL) {
        return fail_errno(why, errno, "read %s", from);
    }
    while (error == OK && (item = readdir(dir)) != NULL) {
        char path[DATA_PATH_SIZE + 256];

        if (strcmp(item->d_name, ".") != 0 && strcmp(item->d_name, "..") != 0) {
            snprintf(path, sizeof path, "%s/%s", from, item->d_name);
            error = durable_copy(path, to, item->d_name, why);
        }
    }
    closedir(dir);
    return error == OK ? durable_sync_directory(to, why) : error;
}

/* A part that is a separate mount cannot be renamed, and a symbolic link was set on purpose:
 * replace their content. */
static enum error replace_content(const char *directory, const char *name, const char *new,
                                  struct reason *why)
{
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE];

    data_path_join(directory, new, source);
    CHECK(snprintf(target, sizeof target, "%s/%s/.", directory, name) < (int)sizeof target);
    LOG_WARN("%s is on a separate disk: its old content is not kept", target);
    if (nftw(target, empty_one, 8, FTW_DEPTH | FTW_PHYS) != 0) {
        return fail_errno(why, errno, "empty %s", target);
    }
    return copy_files(source, target, why);
}

static bool is_link(const char *path)
{
    struct stat info;

    return lstat(path, &info) == 0 && S_ISLNK(info.st_mode);
}

static enum error replace_part(const char *directory, const char *name, struct reason *why)
{
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE], new[64], aside[64];
    enum error error;

    snprintf(new, sizeof new, RECOVERY_DIRECTORY "/%s", name);
    snprintf(aside, sizeof aside, ASIDE "/%s", name);
    if (!data_path_exists(directory, new)) {
        return OK; /* An earlier try has moved it into place. */
    }
    data_path_join(directory, name, source);
    data_path_join(directory, aside, target);
    if (is_link(source)) {
        errno = EXDEV;
    } else if (rename(source, target) == 0 || errno == ENOENT) {
        FAILPOINT("recovery.between_parts");
        return data_path_move(directory, new, name, why);
    }
    if (errno != EXDEV && errno != EBUSY) {
        return fail_errno(why, errno, "move %s to %s", source, target);
    }
    error = replace_content(directory, name, new, why);
    return error == OK ? data_path_remove(directory, new, why) : error;
}

enum error recovery_files_finish(const char *directory, struct reason *why)
{
    static const char *const parts[] = {"log", "snapshots", "meta", "tls"};
    enum error error = OK;

    PRE(recovery_is_interrupted(directory));
    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && error == OK; i++) {
        error = replace_part(directory, parts[i], why);
    }
    if (error == OK) {
        error =
            data_path_move(directory, RECOVERY_DIRECTORY "/" RECOVERY_REPORT, RECOVERY_REPORT, why);
    }
    if (error == OK) {
        error = sync_part(directory, ASIDE, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.before_identity");
    if (error == OK) {
        error = data_path_move(directory, RECOVERY_DIRECTORY "/" IDENTITY_FILE, IDENTITY_FILE, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.after_identity");
    if (error == OK) {
        error = data_path_move(directory, FORMER, ASIDE "/" IDENTITY_FILE, why);
    }
    return error == OK ? recovery_files_drop(directory, why) : error;
}
