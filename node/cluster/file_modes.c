#include "node/cluster/file_modes.h"

#include "base/log.h"
#include "base/text/shell_word.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_FILE "tls/node.key"
constexpr mode_t SHARED = S_IRWXG | S_IRWXO;

/* What a link leads to may serve others, too. Names have at most one folder. */
static bool is_behind_link(const char *directory, const char *name)
{
    const int sizes[] = {(int)strcspn(name, "/"), (int)strlen(name)};
    char path[PATH_MAX];
    struct stat status;

    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        snprintf(path, sizeof path, "%s/%.*s", directory, sizes[i], name);
        if (lstat(path, &status) != 0 || S_ISLNK(status.st_mode)) {
            return true;
        }
    }
    return false;
}

/* Take rights away. Returns those of them that the file had; *stay: it still has them. */
static mode_t take_away(const char *directory, const char *name, mode_t rights, bool *stay)
{
    char path[PATH_MAX];
    struct stat status;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    if (stat(path, &status) != 0 || (status.st_mode & rights) == 0) {
        return 0;
    }
    if (is_behind_link(directory, name) || chmod(path, status.st_mode & ALLPERMS & ~rights) != 0) {
        *stay = true;
    }
    return status.st_mode & rights;
}

void file_modes_claim(const char *directory)
{
    bool stay = false; /* No harm: all secrets are in files and folders of our own. */

    (void)take_away(directory, ".", SHARED, &stay);
}

enum error file_modes_check_user(const char *directory, struct reason *why)
{
    char path[PATH_MAX];
    struct stat status;

    snprintf(path, sizeof path, "%s/" KEY_FILE, directory);
    if (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0 || stat(path, &status) != 0) {
        return errno != EACCES
                   ? fail_errno(why, errno, "the node's key %s", path)
                   : fail(why, ERROR_DENIED,
                          "user %u may not read %s: run this as its owner, or `chown -R %u %s`; in "
                          "Kubernetes, set fsGroup",
                          geteuid(), path, geteuid(), SHELL_WORD(directory));
    }
    if (geteuid() == 0 && status.st_uid != 0) {
        return fail(why, ERROR_DENIED,
                    "%s belongs to user %u, who could not read what root writes: run this as that "
                    "user, or start the service with `systemctl start caisson`",
                    path, status.st_uid);
    }
    return OK;
}

void file_modes_restore(const char *directory)
{
    static const char *const private[] = {
        KEY_FILE, "tls",   "bootstrap.msgpack", "joining.json", "log",   "snapshots",
        "meta",   "blobs", "uploads",           "quarantine",   "trash",
    };
    bool stay = false, root_stays = false;
    mode_t open = 0;

    (void)take_away(directory, ".", S_IRWXO, &root_stays);
    for (size_t i = 0; i < sizeof private / sizeof private[0]; i++) {
        open |= take_away(directory, private[i], SHARED, &stay);
    }
    if (stay) {
        LOG_WARN("the key and the data in %s are accessible to %s, and remain so where they are "
                 "behind a link or belong to a user other than %u: restrict access to this volume, "
                 "or use chown and chmod",
                 directory, (open & S_IRWXO) != 0 ? "all users" : "their group", geteuid());
    } else if ((open & S_IRWXO) != 0) {
        LOG_WARN("files in %s were accessible to all users; their permissions are now restricted",
                 directory);
    } else if (open != 0) {
        LOG_INFO("files in %s were accessible to their group; their permissions are now restricted",
                 directory);
    }
}

enum error file_modes_owner(const char *directory, struct stat *out, struct reason *why)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" KEY_FILE, directory);
    if (stat(directory, out) != 0) {
        return fail_errno(why, errno, "%s", directory);
    }
    if (out->st_uid == 0) {
        struct stat key;

        *out = stat(path, &key) == 0 ? key : *out;
    }
    return OK;
}

enum error file_modes_become_owner(const char *directory, struct reason *why)
{
    struct stat info;
    enum error error = file_modes_owner(directory, &info, why);

    if (error != OK) {
        return error;
    }
    if (geteuid() == 0 && info.st_uid != 0 &&
        (setegid(info.st_gid) != 0 || seteuid(info.st_uid) != 0)) {
        return fail_errno(why, errno, "become the user that owns %s", directory);
    }
    return OK;
}
