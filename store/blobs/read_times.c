#include "store/blobs/read_times.h"

#include "base/clock.h"
#include "store/blobs/path.h"
#include "store/blobs/private.h"

#include <fcntl.h>
#include <sys/stat.h>

constexpr uint64_t READ_TIME_STEP_MS = 3600 * 1000;

static uint64_t read_ms_of(const struct stat *info)
{
    return (uint64_t)info->st_atim.tv_sec * 1000 + (uint64_t)info->st_atim.tv_nsec / 1000000;
}

void blob_store_keep_read_times(struct blob_store *store, bool is_kept)
{
    atomic_store(&store->keeps_read_times, is_kept);
}

void blob_note_read(struct blob_store *store, int fd)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_NOW}, {.tv_nsec = UTIME_OMIT}};
    struct stat info;

    if (atomic_load(&store->keeps_read_times) && fstat(fd, &info) == 0 &&
        read_ms_of(&info) + READ_TIME_STEP_MS < clock_wall_ms()) {
        (void)futimens(fd, times); /* If it fails, the blob only leaves the cache too early. */
    }
}

uint64_t blob_read_ms(struct blob_store *store, const struct digest *digest)
{
    char path[BLOB_PATH_MAX];
    struct stat info;

    blob_path(digest, path);
    return fstatat(blob_directory(store, digest), path, &info, AT_SYMLINK_NOFOLLOW) == 0
               ? read_ms_of(&info)
               : 0;
}
