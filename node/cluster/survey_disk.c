#include "node/cluster/survey_disk.h"

#include "base/assert.h"
#include "base/text/byte_size.h"
#include "node/cluster/data_path.h"
#include "node/cluster/member_parts.h"
#include "node/cluster/recovery_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum part { PART_LOG, PART_SNAPSHOTS, PART_META, PARTS_N };

static const char *const part_names[PARTS_N] = {"log", "snapshots", "meta"};

/* In bytes. */
struct sizes {
    uint64_t all, largest;
};

/* Parts are flat directories. A missing one is empty. */
static enum error measure(const char *directory, const char *name, struct sizes *out,
                          struct reason *why)
{
    char path[DATA_PATH_SIZE];
    const struct dirent *item;
    DIR *files;
    int fd;

    *out = (struct sizes){};
    data_path_join(directory, name, path);
    files = opendir(path);
    if (files == NULL) {
        return errno == ENOENT ? OK : fail_errno(why, errno, "read %s", path);
    }
    fd = dirfd(files);
    CHECK(fd >= 0);
    while ((item = readdir(files)) != NULL) {
        struct stat info;

        if (fstatat(fd, item->d_name, &info, 0) == 0 && S_ISREG(info.st_mode)) {
            uint64_t size = (uint64_t)info.st_size;

            out->all += size;
            out->largest = size > out->largest ? size : out->largest;
        }
    }
    closedir(files);
    return OK;
}

static enum error read_available(const char *path, uint64_t *out, struct reason *why)
{
    struct statvfs disk;

    if (statvfs(path, &disk) != 0) {
        return fail_errno(why, errno, "read the free space of %s", path);
    }
    *out = (uint64_t)disk.f_bavail * disk.f_frsize;
    return OK;
}

/* Moving a directory to another parent needs the right to write to it, too. */
static enum error check_permissions(const char *directory, struct reason *why)
{
    static const char *const names[] = {".",   "log",        "snapshots",        "meta",
                                        "tls", "quarantine", "quarantine/member"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[DATA_PATH_SIZE];

        data_path_join(directory, names[i], path);
        if (faccessat(AT_FDCWD, path, R_OK | W_OK | X_OK, AT_EACCESS) != 0 && errno != ENOENT) {
            return fail_errno(why, errno, "write to %s", path);
        }
    }
    return OK;
}

/* A part on another disk is emptied before it gets its new content, so its old files count as free
 * space. */
static enum error check_part(const char *directory, enum part part, uint64_t needed,
                             struct reason *why)
{
    char path[DATA_PATH_SIZE], missing[BYTE_SIZE_TEXT_MAX];
    struct stat root, info;
    uint64_t available = 0;
    struct sizes old;
    enum error error;

    data_path_join(directory, part_names[part], path);
    if (stat(directory, &root) != 0 || stat(path, &info) != 0 || root.st_dev == info.st_dev) {
        return OK;
    }
    error = measure(directory, part_names[part], &old, why);
    error = error != OK ? error : read_available(path, &available, why);
    if (error != OK || available + old.all >= needed) {
        return error;
    }
    byte_size_format(needed - available - old.all, missing);
    return fail(why, ERROR_FULL, "the disk of %s needs %s more free space", path, missing);
}

/* Adds the size of the old files that a recovery has to copy. */
static enum error add_copy(const char *directory, enum part part, uint64_t *needed,
                           struct reason *why)
{
    char path[DATA_PATH_SIZE];
    struct sizes old = {};
    enum error error = OK;

    data_path_join(directory, part_names[part], path);
    if (member_parts_stays_in_place(directory, path)) {
        error = measure(directory, part_names[part], &old, why);
    }
    *needed += old.all;
    return error;
}

enum error survey_disk_estimate(const char *directory, struct survey_space *out, struct reason *why)
{
    struct sizes log = {}, meta = {};
    uint64_t needed[PARTS_N];
    enum error error = check_permissions(directory, why);

    *out = (struct survey_space){};
    error = error != OK ? error : measure(directory, part_names[PART_LOG], &log, why);
    error = error != OK ? error : measure(directory, part_names[PART_META], &meta, why);
    needed[PART_LOG] = 2 * log.largest; /* The first segment, and the spare one. */
    /* The last snapshot may be old or absent, but none is larger than its catalog. */
    needed[PART_SNAPSHOTS] = needed[PART_META] = meta.largest;
    /* The founder makes all parts in recovery/, whichever disk they end up on. */
    for (enum part part = 0; part < PARTS_N && error == OK; part++) {
        out->needed += needed[part];
        error = check_part(directory, part, needed[part], why);
        error = error != OK ? error : add_copy(directory, part, &out->needed, why);
    }
    return error != OK ? error : read_available(directory, &out->available, why);
}

enum error survey_disk_check_made(const char *directory, struct reason *why)
{
    enum error error = check_permissions(directory, why);

    for (enum part part = 0; part < PARTS_N && error == OK; part++) {
        struct sizes made;
        char name[64];

        snprintf(name, sizeof name, RECOVERY_DIRECTORY "/%s", part_names[part]);
        error = measure(directory, name, &made, why);
        error = error != OK ? error : check_part(directory, part, made.all, why);
    }
    return error;
}
