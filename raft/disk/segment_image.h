#ifndef RAFT_DISK_SEGMENT_IMAGE_H
#define RAFT_DISK_SEGMENT_IMAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/segment.h"

/* A segment file in memory, and the walk over its batches that tells torn from damaged ones
 * (segment.h explains how). Only writes repaired batches. */

constexpr int SEGMENT_REPAIRED_MAX = 2;

struct segment_image {
    struct segment_header header;
    char path[4096];
    uint8_t *bytes; /* The whole file. */
    /* Batches that were restored into bytes from their slots and are wrong on disk. */
    struct bytes repaired[SEGMENT_REPAIRED_MAX];
    unsigned n_repaired;
};

/* A batch that was found intact. */
struct batch_view {
    struct bytes records;
    uint32_t n;
    uint64_t sequence;
    uint64_t offset, size; /* The offset and size of the whole batch in the file. */
};

struct record {
    uint16_t type;
    uint64_t index, term;
    struct bytes data; /* In the image. */
};

/* Read the file and check its header. ERROR_CORRUPT, ERROR_IO. */
enum error segment_image_read(const char *directory, const char *name, struct segment_image *out,
                              struct reason *why);
void segment_image_release(struct segment_image *image);
/* The batch at position, repaired from its slot if the copy in the body is bad. Moves position past
 * it, except next_index, which the caller sets. False: no intact batch here. */
bool segment_image_next(struct segment_image *image, struct log_position *position,
                        struct batch_view *out);
/* Judge why the walk stopped at position without a seal. OK: this is the end of the log (the next
 * batch was never complete). ERROR_CORRUPT: the slots contradict that. */
enum error segment_image_judge(const struct segment_image *image,
                               const struct log_position *position, struct reason *why);
/* Write and sync the repaired batches, and the last batch (may be NULL) to body and slot even if it
 * is intact: after a failed sync it may be only in the page cache. */
enum error segment_image_write_back(const struct segment_image *image, int fd,
                                    const struct batch_view *last, struct reason *why);
/* Take the next record off a batch; false when its frame is wrong. */
bool batch_view_record(struct batch_view *batch, struct record *out);

#endif
