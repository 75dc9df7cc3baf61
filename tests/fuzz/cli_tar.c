/* Fuzz target: tar archives. Input: an archive, whose headers get right sums, so that the fuzzer
 * need not guess them; or a compressed one, as it is. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"
#include "tests/lib/tar_entry.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Content lies inside the file, and no path leads out. */
static enum error check_entry(void *data, const struct tar_entry *entry, struct reason *)
{
    const size_t *size = data;

    CHECK(entry->offset <= *size && entry->size <= *size - entry->offset);
    CHECK(entry->offset >= TAR_BLOCK && entry->offset % TAR_BLOCK == 0);
    CHECK(entry->path[0] != '/' && strstr(entry->path, "/../") == NULL);
    CHECK(strlen(entry->path) <= TAR_PATH_MAX);
    return OK;
}

static void unpack(int descriptor)
{
    int plain;

    CHECK(lseek(descriptor, 0, SEEK_SET) == 0);
    if (spool_archive(descriptor, &plain, NULL) == OK) {
        size_t size = (size_t)lseek(plain, 0, SEEK_END);

        (void)!tar_read(plain, check_entry, &size, NULL);
        close(plain);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = memory_alloc(size + 1);
    int descriptor = memfd_create("archive", MFD_CLOEXEC);
    bool is_packed = spool_compression(bytes_of(data, size)) != NULL;
    struct reason why;

    CHECK(descriptor >= 0);
    if (size > 0) {
        memcpy(copy, data, size);
    }
    if (!is_packed) {
        tar_entry_fix_sums(copy, size);
    }
    CHECK(write(descriptor, copy, size) == (ssize_t)size);
    if (is_packed) {
        unpack(descriptor);
    } else {
        (void)!tar_read(descriptor, check_entry, &size, &why);
    }
    close(descriptor);
    free(copy);
    return 0;
}
