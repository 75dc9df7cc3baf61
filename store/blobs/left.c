#include "store/blobs/left.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "store/blobs/private.h"
#include "store/blobs/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool left_has_name(const char *name)
{
    return strcmp(name, LEFT_LIST) == 0 || strncmp(name, LEFT_PREFIX, strlen(LEFT_PREFIX)) == 0;
}

bool left_is_there(const struct blob_store *store)
{
    return faccessat(store->uploads, LEFT_LIST, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

enum error left_write(struct blob_store *store, struct bytes list, struct reason *why)
{
    int fd = openat(store->uploads, LEFT_LIST, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
                    BLOB_MODE);
    enum error error;

    if (fd < 0) {
        return fail_errno(why, errno, "create uploads/%s", LEFT_LIST);
    }
    error = durable_write_at(fd, list, 0, why);
    if (close(fd) != 0 && error == OK) {
        error = fail_errno(why, errno, "close uploads/%s", LEFT_LIST);
    }
    if (error != OK) {
        staging_remove(store, LEFT_LIST);
    }
    return error;
}

static enum error read_list(int fd, size_t limit, struct buffer *out, struct reason *why)
{
    struct stat status;
    uint8_t *text;
    enum error error;
    size_t size = 0;

    if (fstat(fd, &status) != 0) {
        return fail_errno(why, errno, "stat uploads/%s", LEFT_LIST);
    }
    if (!S_ISREG(status.st_mode) || (uint64_t)status.st_size > limit) {
        return fail(why, ERROR_CORRUPT, "uploads/%s is not a list of uploads", LEFT_LIST);
    }
    text = memory_alloc((size_t)status.st_size + 1);
    error = durable_read_at(fd, text, (size_t)status.st_size, 0, &size, why);
    buffer_append(out, bytes_of(text, size));
    free(text);
    return error;
}

enum error left_take(struct blob_store *store, size_t limit, struct buffer *out, struct reason *why)
{
    int fd = openat(store->uploads, LEFT_LIST, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    enum error error;

    buffer_init(out, limit);
    if (fd < 0) {
        return errno == ENOENT
                   ? fail(why, ERROR_NOT_FOUND, "the last run left no unfinished uploads")
                   : fail_errno(why, errno, "open uploads/%s", LEFT_LIST);
    }
    error = read_list(fd, limit, out, why);
    close(fd);
    /* Remove the list before using it: after a crash it would name files that have changed
     * since. */
    if (unlinkat(store->uploads, LEFT_LIST, 0) != 0 && error == OK) {
        error = fail_errno(why, errno, "remove uploads/%s", LEFT_LIST);
    }
    return error;
}

void left_drop(struct blob_store *store)
{
    struct reason why = {""};

    if (staging_sweep(store->uploads, "uploads", left_has_name, &why) != OK) {
        LOG_WARN("the files of unfinished uploads are kept until the next start: %s", why.text);
    }
}
