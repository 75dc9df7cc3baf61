#include "store/blobs/staging.h"

#include "base/error.h"
#include "base/failpoint.h"
#include "base/random.h"
#include "store/blobs/private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum error staging_fault(enum error error)
{
    return error == OK || error == ERROR_FULL ? error : ERROR_IO;
}

enum error staging_create(struct blob_store *store, char name[STAGING_NAME_MAX], int *fd,
                          struct reason *why)
{
    random_hex(name, (STAGING_NAME_MAX - 1) / 2);
    *fd =
        openat(store->uploads, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, BLOB_MODE);
    return *fd < 0 ? staging_fault(fail_errno(why, errno, "create uploads/%s", name)) : OK;
}

void staging_remove(struct blob_store *store, const char *name)
{
    unlinkat(store->uploads, name, 0);
}

enum error staging_sweep(int directory, const char *text, bool (*goes)(const char *name),
                         struct reason *why)
{
    int fd = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *opened = fd < 0 ? NULL : fdopendir(fd);
    struct dirent *entry;

    if (opened == NULL) {
        enum error error = fail_errno(why, errno, "read %s/", text);

        if (fd >= 0) {
            close(fd);
        }
        return error;
    }
    while ((entry = readdir(opened)) != NULL) {
        if (entry->d_name[0] != '.' && goes(entry->d_name)) {
            unlinkat(directory, entry->d_name, 0);
        }
    }
    closedir(opened);
    return OK;
}

void staging_write_behind(int fd, uint64_t offset, uint64_t size)
{
    (void)sync_file_range(fd, (off_t)offset, (off_t)size, SYNC_FILE_RANGE_WRITE);
}

enum error staging_sync(int fd, struct reason *why)
{
    enum error error = OK;

    FAILPOINT("blob.before_sync");
    if (FAILPOINT_FAILS("blob.sync") || fdatasync(fd) != 0) {
        error = fail_errno(why, errno, "sync the upload's file");
    }
    FAILPOINT("blob.after_sync");
    if (close(fd) != 0 && error == OK) {
        error = fail_errno(why, errno, "close the upload's file");
    }
    return error;
}
