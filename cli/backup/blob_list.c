#include "cli/backup/blob_list.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/memory.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>

constexpr unsigned SUM_SIZE = 32;

enum error blob_list_write(const struct contents *contents, int fd, struct reason *why)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];
    struct digest sum;
    struct buffer text;
    enum error error;

    buffer_init(&text, contents->n * sizeof packed + SUM_SIZE);
    for (size_t i = 0; i < contents->n; i++) {
        buffer_append(&text, bytes_of(packed, digest_pack(&contents->items[i].digest, packed)));
    }
    digest_of(DIGEST_SHA256, buffer_view(&text), &sum);
    buffer_append(&text, bytes_of(sum.raw, SUM_SIZE));
    error = durable_write_at(fd, buffer_view(&text), 0, why);
    buffer_release(&text);
    return error;
}

static enum error damaged(struct reason *why)
{
    return fail(why, ERROR_CORRUPT, "the list of the backup's content is damaged");
}

static enum error take_digests(struct bytes list, struct digest_set *out, struct reason *why)
{
    struct digest digest;

    while (list.size > 0) {
        size_t size = 1 + (list.data[0] == DIGEST_SHA512 ? 64u : 32u);

        if (digest_unpack(bytes_slice(list, 0, size), &digest) != OK) {
            return damaged(why);
        }
        digest_set_add(out, &digest);
        list = bytes_slice(list, size, list.size);
    }
    return OK;
}

static enum error take_list(struct bytes text, struct digest_set *out, struct reason *why)
{
    struct bytes list;
    struct digest sum;

    if (text.size < SUM_SIZE) {
        return damaged(why);
    }
    list = bytes_slice(text, 0, text.size - SUM_SIZE);
    digest_of(DIGEST_SHA256, list, &sum);
    return bytes_equal(bytes_of(sum.raw, SUM_SIZE), bytes_slice(text, list.size, SUM_SIZE))
               ? take_digests(list, out, why)
               : damaged(why);
}

enum error blob_list_read(int fd, struct digest_set *out, struct reason *why)
{
    struct stat status;
    uint8_t *text;
    enum error error;
    size_t size = 0;

    if (fstat(fd, &status) != 0) {
        return fail_errno(why, errno, "inspect the list of the backup's content");
    }
    text = memory_alloc((size_t)status.st_size + 1);
    error = durable_read_at(fd, text, (size_t)status.st_size, 0, &size, why);
    if (error != OK && errno == EIO) { /* An unreadable sector is damage, too. */
        error = ERROR_CORRUPT;
    }
    if (error == OK) {
        error = take_list(bytes_of(text, size), out, why);
    }
    free(text);
    return error;
}
