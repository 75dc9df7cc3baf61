/* Fuzz target: tar archives. Input: an archive, whose headers get right sums, so that the fuzzer
 * need not guess them; or a compressed one, as it is. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fix_sum(uint8_t *block)
{
    char digits[16];
    unsigned sum = 0;

    memset(block + 148, ' ', 8);
    for (size_t i = 0; i < TAR_BLOCK; i++) {
        sum += block[i];
    }
    snprintf(digits, sizeof digits, "%06o", sum);
    memcpy(block + 148, digits, 7);
}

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
    static const uint8_t zeros[TAR_BLOCK];
    uint8_t *copy = memory_alloc(size + 1);
    int descriptor = memfd_create("archive", MFD_CLOEXEC);
    bool is_packed = spool_compression(bytes_of(data, size)) != NULL;
    struct reason why;

    CHECK(descriptor >= 0);
    if (size > 0) {
        memcpy(copy, data, size);
    }
    for (size_t at = 0; at + TAR_BLOCK <= size && !is_packed; at += TAR_BLOCK) {
        if (memcmp(copy + at, zeros, TAR_BLOCK) != 0) {
            fix_sum(copy + at);
        }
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
