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
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define ASIDE  "quarantine/member"
#define FORMER RECOVERY_DIRECTORY "/former.json"

static const char *const parts[] = {"log", "snapshots", "meta", "tls"};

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

/* --- parts ------------------------------------------------------------------------------------ */

/* Parts are flat directories of files, apart from the lost+found of a mount. */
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
        struct stat info;

        snprintf(path, sizeof path, "%s/%s", from, item->d_name);
        if (stat(path, &info) != 0 || S_ISREG(info.st_mode)) {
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
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE], aside[64];

    data_path_join(directory, new, source);
    CHECK(snprintf(target, sizeof target, "%s/%s/.", directory, name) < (int)sizeof target);
    snprintf(aside, sizeof aside, ASIDE "/%s", name);
    if (!data_path_exists(directory, aside)) {
        LOG_WARN("%s is on a separate disk: its old content is not kept", target);
    }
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

/* A bind mount may be on the same device. */
bool recovery_part_stays_in_place(const char *directory, const char *path)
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

/* The old log may be the only record of changes that the recovery gives up. The parts that cannot
 * be moved aside are copied before the commit, so that a lack of space changes nothing. */
static enum error copy_aside(const char *directory, struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && error == OK; i++) {
        char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE], aside[64];

        snprintf(aside, sizeof aside, ASIDE "/%s", parts[i]);
        data_path_join(directory, parts[i], source);
        data_path_join(directory, aside, target);
        if (recovery_part_stays_in_place(directory, source)) {
            error = durable_make_directory(target, why);
            error = error == OK ? copy_files(source, target, why) : error;
        }
    }
    if (error != OK && data_path_remove(directory, ASIDE, NULL) != OK) {
        LOG_WARN("the incomplete copy in %s/" ASIDE " could not be removed", directory);
    }
    return error;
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
    if (is_link(source) || recovery_part_stays_in_place(directory, source)) {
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

/* --- the change of the member ----------------------------------------------------------------- */

enum error recovery_files_commit(const char *directory, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = data_path_remove(directory, ASIDE, why);

    data_path_join(directory, ASIDE, path);
    if (error == OK) {
        error = durable_make_directory(path, why);
    }
    if (error == OK) {
        error = copy_aside(directory, why);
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

enum error recovery_files_finish(const char *directory, struct reason *why)
{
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
