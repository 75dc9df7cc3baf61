#include "base/lost_files.h"

#include "base/durable.h"
#include "base/error.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

bool lost_file(const char *path, uint64_t size, int fd)
{
    struct stat named, opened;

    if (stat(path, &named) != 0) {
        return errno == ENOENT || errno == ENOTDIR;
    }
    return (uint64_t)named.st_size != size ||
           (fd >= 0 && fstat(fd, &opened) == 0 && opened.st_ino != named.st_ino);
}

dev_t lost_directory_device(const char *path)
{
    struct stat info;

    return stat(path, &info) == 0 ? info.st_dev : 0;
}

enum error lost_directory_restore(const char *path, dev_t device, struct reason *why)
{
    char copy[PATH_MAX];
    struct stat info;
    bool exists = stat(path, &info) == 0;

    snprintf(copy, sizeof copy, "%s", path);
    if (!exists && stat(dirname(copy), &info) != 0) {
        return fail(why, ERROR_IO, "%s is gone, together with the data directory", path);
    }
    if (info.st_dev != device) {
        return fail(why, ERROR_IO, "the disk of %s is no longer mounted", path);
    }
    if (exists) {
        return OK;
    }
    return durable_make_directory(path, why);
}
