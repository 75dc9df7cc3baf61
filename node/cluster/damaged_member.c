#include "node/cluster/damaged_member.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "node/cluster/data_path.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>

#define ASIDE "quarantine/member"

bool damaged_member_is_marked(const char *directory)
{
    return data_path_exists(directory, GIVEN_UP_FILE);
}

enum error damaged_member_mark(const char *directory, struct reason *why)
{
    enum error error;

    FAILPOINT("given_up.before_mark");
    error = data_path_move(directory, "node.json", GIVEN_UP_FILE, why);
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("given_up.after_mark");
    return error;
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
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE];

    data_path_join(directory, name, source);
    CHECK(snprintf(target, sizeof target, "%s/" ASIDE "/%s", directory, as) < DATA_PATH_SIZE);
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
    char aside[DATA_PATH_SIZE];
    enum error error;

    if (!damaged_member_is_marked(directory)) {
        return OK;
    }
    data_path_join(directory, ASIDE, aside);
    /* After a crash in the middle, this also removes files moved earlier: the remaining ones are
     * worth less. */
    error = data_path_remove(directory, ASIDE, why);
    error = error == OK ? durable_make_directory(aside, why) : error;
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
