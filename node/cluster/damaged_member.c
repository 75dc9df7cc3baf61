#include "node/cluster/damaged_member.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE 512
#define ASIDE     "quarantine/member"

static void join_path(const char *directory, const char *name, char path[PATH_SIZE])
{
    CHECK(snprintf(path, PATH_SIZE, "%s/%s", directory, name) < PATH_SIZE);
}

/* rename(2) within the directory. A missing source is not an error: it was moved earlier. */
static enum error move(const char *directory, const char *from, const char *to, struct reason *why)
{
    char source[PATH_SIZE], target[PATH_SIZE];

    join_path(directory, from, source);
    join_path(directory, to, target);
    return rename(source, target) == 0 || errno == ENOENT
               ? OK
               : fail_errno(why, errno, "move %s to %s", source, to);
}

bool damaged_member_is_marked(const char *directory)
{
    char path[PATH_SIZE];

    join_path(directory, GIVEN_UP_FILE, path);
    return access(path, F_OK) == 0;
}

enum error damaged_member_mark(const char *directory, struct reason *why)
{
    enum error error;

    FAILPOINT("given_up.before_mark");
    error = move(directory, "node.json", GIVEN_UP_FILE, why);
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("given_up.after_mark");
    return error;
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)info;
    (void)kind;
    (void)at;
    return remove(path);
}

/* The root of a mount cannot be removed, and entries created by mkfs stay. */
static int empty_one(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)info;
    (void)kind;
    if (remove(path) == 0 || (at->level == 0 && errno == EBUSY) ||
        (at->level == 1 && strcmp(path + at->base, "lost+found") == 0)) {
        return 0;
    }
    return -1;
}

/* A part that is a separate mount, or not on the disk of quarantine/, cannot be renamed. It is
 * emptied instead: the cluster has already accepted the new member, and must not be asked again. */
static enum error put_aside(const char *directory, const char *name, const char *as,
                            struct reason *why)
{
    char source[PATH_SIZE], target[PATH_SIZE];

    join_path(directory, name, source);
    CHECK(snprintf(target, sizeof target, "%s/" ASIDE "/%s", directory, as) < PATH_SIZE);
    if (rename(source, target) == 0 || errno == ENOENT) {
        return OK;
    }
    if (errno != EXDEV && errno != EBUSY) {
        return fail_errno(why, errno, "move %s to %s", source, target);
    }
    LOG_WARN("%s is on a separate disk and cannot be moved to %s, so it is emptied", source,
             target);
    return nftw(source, empty_one, 8, FTW_DEPTH | FTW_PHYS) == 0
               ? OK
               : fail_errno(why, errno, "empty %s", source);
}

enum error damaged_member_clear(const char *directory, struct reason *why)
{
    static const char *const names[] = {"log", "snapshots", "meta", "tls"};
    char aside[PATH_SIZE];
    enum error error;

    if (!damaged_member_is_marked(directory)) {
        return OK;
    }
    join_path(directory, ASIDE, aside);
    /* After a crash in the middle, this also removes files moved earlier: the remaining ones are
     * worth less. */
    if (nftw(aside, remove_one, 8, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT) {
        return fail_errno(why, errno, "remove %s", aside);
    }
    error = durable_make_directory(aside, why);
    for (size_t i = 0; i < sizeof names / sizeof names[0] && error == OK; i++) {
        error = put_aside(directory, names[i], names[i], why);
    }
    FAILPOINT("given_up.after_clear");
    return error == OK ? durable_sync_directory(directory, why) : error;
}

enum error damaged_member_finish(const char *directory, struct reason *why)
{
    enum error error = OK;

    if (damaged_member_is_marked(directory)) {
        error = put_aside(directory, GIVEN_UP_FILE, "node.json", why);
    }
    return error == OK ? durable_sync_directory(directory, why) : error;
}
