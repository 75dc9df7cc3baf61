#include "raft/disk/segment_image.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "raft/disk/format_version.h"
#include "raft/disk/little_endian.h"
#include "raft/disk/segment.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t PIECE_SIZE = 256 << 10;

/* Most of the last segment is zeros. They are not copied, so their pages take no memory. */
static enum error read_pieces(int fd, struct segment_image *image, struct reason *why)
{
    size_t size = (size_t)image->header.file_size, n = 0;
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    enum error error = OK;

    image->bytes = memory_zero(size);
    for (size_t at = 0; at < size && error == OK; at += n) {
        size_t wanted = size - at < PIECE_SIZE ? size - at : PIECE_SIZE;

        error = durable_read_at(fd, piece, wanted, at, &n, why);
        if (error == OK && n < wanted) {
            error = fail(why, ERROR_CORRUPT, "%s ends at offset %zu", image->path, at + n);
        }
        if (error == OK && (piece[0] != 0 || memcmp(piece, piece + 1, n - 1) != 0)) {
            memcpy(image->bytes + at, piece, n);
        }
    }
    free(piece);
    return error;
}

static enum error read_file(int fd, struct segment_image *image, struct reason *why)
{
    uint8_t head[SEGMENT_HEADER_SIZE] = {};
    struct stat info;
    enum error error;
    size_t n;

    error = durable_read_at(fd, head, sizeof head, 0, &n, why);
    if (error != OK) {
        return error;
    }
    if (segment_header_is_newer(head)) {
        return fail(why, ERROR_UNSUPPORTED, "%s " FORMAT_IS_NEWER, image->path);
    }
    if (!segment_header_decode(head, &image->header)) {
        return fail(why, ERROR_CORRUPT, "%s: the header at offset 0 is damaged", image->path);
    }
    if (fstat(fd, &info) != 0) {
        return fail_errno(why, errno, "stat %s", image->path);
    }
    if ((uint64_t)info.st_size != image->header.file_size) {
        return fail(why, ERROR_CORRUPT, "%s is %lld bytes long instead of %llu", image->path,
                    (long long)info.st_size, (unsigned long long)image->header.file_size);
    }
    return read_pieces(fd, image, why);
}

enum error segment_image_read(const char *directory, const char *name, struct segment_image *out,
                              struct reason *why)
{
    enum error error;
    int fd;

    memset(out, 0, sizeof *out);
    if (snprintf(out->path, sizeof out->path, "%s/%s", directory, name) >= (int)sizeof out->path) {
        return fail(why, ERROR_INVALID, "path %s/%s is too long", directory, name);
    }
    fd = open(out->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return fail_errno(why, errno, "open %s", out->path);
    }
    error = read_file(fd, out, why);
    close(fd);
    if (error != OK) {
        segment_image_release(out);
    }
    return error;
}

void segment_image_release(struct segment_image *image)
{
    free(image->bytes);
    image->bytes = NULL;
}

/* Check the batch at bytes, at most max long; false unless it is intact. */
static bool batch_check(const struct segment_image *image, const uint8_t *bytes, uint64_t max,
                        uint64_t *size)
{
    if (max < BATCH_HEADER_SIZE || get_u32(bytes) != BATCH_MAGIC) {
        return false;
    }
    *size = get_u64(bytes + 16);
    if (*size < BATCH_HEADER_SIZE || *size > max || *size > segment_batch_max(&image->header)) {
        return false;
    }
    return batch_crc(bytes_of(bytes, (size_t)*size), image->header.nonce) == get_u32(bytes + 4);
}

static bool batch_follows(const uint8_t *batch, const struct log_position *position)
{
    return get_u64(batch + 8) == position->sequence && get_u32(batch + 24) == position->chain &&
           get_u64(batch + 32) == position->next_index;
}

enum slot_state { SLOT_EMPTY, SLOT_BAD, SLOT_GOOD };

struct slot {
    enum slot_state state;
    uint64_t sequence, offset, size;
    const uint8_t *batch;
};

static void slot_read(const struct segment_image *image, uint64_t which, struct slot *out)
{
    const uint8_t *at = image->bytes + SEGMENT_PAGE + which * image->header.slot_size;
    static const uint8_t zeros[SLOT_HEADER_SIZE + BATCH_HEADER_SIZE];

    *out = (struct slot){.state = SLOT_BAD, .batch = at + SLOT_HEADER_SIZE};
    if (memcmp(at, zeros, sizeof zeros) == 0) {
        out->state = SLOT_EMPTY;
    } else if (get_u32(at) == SLOT_MAGIC && get_u32(at + 4) == slot_crc(at) &&
               batch_check(image, out->batch, segment_batch_max(&image->header), &out->size)) {
        out->state = SLOT_GOOD;
        out->sequence = get_u64(out->batch + 8);
        out->offset = get_u64(at + 8);
    }
}

/* Restore the batch at position in the image, from its slot. */
static bool restore_batch(struct segment_image *image, const struct log_position *position)
{
    struct slot slot;

    slot_read(image, position->sequence % 2, &slot);
    if (slot.state != SLOT_GOOD || !batch_follows(slot.batch, position) ||
        slot.offset != position->offset || slot.size > image->header.file_size - position->offset) {
        return false;
    }
    memcpy(image->bytes + position->offset, slot.batch, (size_t)slot.size);
    LOG_WARN("%s: batch %llu at offset %llu was torn or damaged and is restored from its copy",
             image->path, (unsigned long long)position->sequence,
             (unsigned long long)position->offset);
    CHECK(image->n_repaired < SEGMENT_REPAIRED_MAX);
    image->repaired[image->n_repaired++] =
        bytes_of(image->bytes + position->offset, (size_t)slot.size);
    return true;
}

enum error segment_image_write_back(const struct segment_image *image, int fd,
                                    const struct batch_view *last, struct reason *why)
{
    uint8_t head[SLOT_HEADER_SIZE] = {};
    struct bytes batch = {NULL, 0};
    enum error error = OK;

    for (unsigned i = 0; i < image->n_repaired && error == OK; i++) {
        uint64_t offset = (uint64_t)(image->repaired[i].data - image->bytes);

        error = durable_write_at(fd, image->repaired[i], offset, why);
    }
    if (last != NULL) {
        uint64_t slot = SEGMENT_PAGE + (last->sequence % 2) * image->header.slot_size;

        batch = bytes_of(image->bytes + last->offset, (size_t)last->size);
        put_u32(head, SLOT_MAGIC);
        put_u64(head + 8, last->offset);
        put_u32(head + 4, slot_crc(head));
        error = error != OK ? error : durable_write_at(fd, batch, last->offset, why);
        error = error != OK ? error : durable_write_at(fd, bytes_of(head, sizeof head), slot, why);
        error = error != OK ? error : durable_write_at(fd, batch, slot + sizeof head, why);
    }
    FAILPOINT("recover_segment.before_sync");
    if (error == OK && fdatasync(fd) != 0) {
        error = fail_errno(why, errno, "sync %s", image->path);
    }
    return error;
}

bool segment_image_next(struct segment_image *image, struct log_position *position,
                        struct batch_view *out)
{
    const uint8_t *at = image->bytes + position->offset;
    uint64_t max = image->header.file_size - position->offset;
    uint64_t size;

    PRE(position->offset <= image->header.file_size);
    if ((!batch_check(image, at, max, &size) || !batch_follows(at, position)) &&
        (!restore_batch(image, position) || !batch_check(image, at, max, &size))) {
        return false;
    }
    *out = (struct batch_view){
        .records = bytes_of(at + BATCH_HEADER_SIZE, (size_t)size - BATCH_HEADER_SIZE),
        .n = get_u32(at + 28),
        .sequence = position->sequence,
        .offset = position->offset,
        .size = size};
    position->offset += size;
    position->sequence++;
    position->chain = get_u32(at + 4);
    return true;
}

enum error segment_image_judge(const struct segment_image *image,
                               const struct log_position *position, struct reason *why)
{
    uint64_t n = position->sequence - image->header.start.sequence;
    unsigned bad = 0, good = 0;
    bool is_next_bad = false;

    for (uint64_t which = 0; which < 2; which++) {
        struct slot slot;

        slot_read(image, which, &slot);
        bad += slot.state == SLOT_BAD;
        good += slot.state == SLOT_GOOD;
        is_next_bad |= slot.state == SLOT_BAD && which == position->sequence % 2;
        if (slot.state == SLOT_GOOD && slot.sequence >= position->sequence) {
            return fail(why, ERROR_CORRUPT,
                        "%s: batch %llu at offset %llu is damaged, though batch %llu was written "
                        "after it",
                        image->path, (unsigned long long)position->sequence,
                        (unsigned long long)position->offset, (unsigned long long)slot.sequence);
        }
    }
    /* A crash tears the slot of the next batch only, and leaves the other one good once it was
     * written. */
    if (bad > 1 || (n > 1 && good == 0) || (n == 1 && good == 0 && is_next_bad)) {
        return fail(why, ERROR_CORRUPT,
                    "%s: both copies of the last batches, at offsets %u and %llu, are damaged",
                    image->path, SEGMENT_PAGE,
                    (unsigned long long)(SEGMENT_PAGE + image->header.slot_size));
    }
    return OK;
}

bool batch_view_record(struct batch_view *batch, struct record *out)
{
    const uint8_t *at = batch->records.data;
    size_t size;

    if (batch->n == 0 || batch->records.size < RECORD_HEADER_SIZE) {
        return false;
    }
    size = get_u32(at);
    if (size > batch->records.size || record_size(size) > batch->records.size) {
        return false;
    }
    out->type = (uint16_t)get_u32(at + 4);
    out->index = get_u64(at + 8);
    out->term = get_u64(at + 16);
    out->data = bytes_of(at + RECORD_HEADER_SIZE, size);
    batch->records = bytes_slice(batch->records, record_size(size), batch->records.size);
    batch->n--;
    return true;
}
