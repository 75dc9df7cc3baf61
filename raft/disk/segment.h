#ifndef RAFT_DISK_SEGMENT_H
#define RAFT_DISK_SEGMENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/vote_file.h"

#include <stddef.h>

/* The format of the log on disk, and its writer; segment_image.h reads it.
 *
 * A segment is a file of fixed size whose blocks were all written with zeros before its first use,
 * so that an append changes no metadata and cannot find the disk full:
 *
 *   header   one page: whose log, number, nonce, and where the log stood when it began
 *   slot 0   copies of the batches with an even sequence number, each over the last
 *   slot 1   those with an odd one
 *   body     batches, one after the other, never overwritten
 *
 * A batch is what one sync makes durable: records under one CRC32C, with a sequence number and the
 * CRC of the batch before it, all seeded with the segment's random nonce, so that old bytes never
 * parse. A record is an entry, or removes earlier ones (truncate, restart), or ends a full segment
 * (seal: the log continues in the next one).
 *
 * How to tell a torn tail from a damaged acknowledged entry: a batch is written to the body and to
 * its slot in the same sync, and the next batch begins only after that sync. So
 *   - each acknowledged batch was, at that moment, completely on disk twice, pages apart;
 *   - while a batch is being written, the one before it is at rest, in the body and in the other
 *     slot.
 * Let S be the highest sequence number with an intact copy in body or slot. All batches up to S
 * were synced (or S itself at least completely written), so a missing one among them is damage: it
 * is restored from its slot if it is one of the last two, otherwise the log is refused. Above S no
 * copy is intact. No single fault can do that to an acknowledged batch, so a crash tore that batch,
 * and it is cut off. Writing one batch never tears both slots, so two bad slots are damage, and
 * refused too. */

constexpr unsigned SEGMENT_PAGE = 4096;
constexpr unsigned SEGMENT_HEADER_SIZE = 112;
constexpr unsigned SLOT_HEADER_SIZE = 16;
constexpr unsigned BATCH_HEADER_SIZE = 40;
constexpr unsigned RECORD_HEADER_SIZE = 24;

/* Record types beside libraft's 1 to 3. */
enum { RECORD_TRUNCATE = 0x101, RECORD_RESTART, RECORD_SEAL };

/* The place of the next batch, and its predecessor. */
struct log_position {
    uint64_t offset;     /* In the file. */
    uint64_t sequence;   /* The next batch's number; the first ever is 1. */
    uint64_t next_index; /* The next entry's index. */
    uint32_t chain;      /* CRC of the batch before; 0 at the very first. */
};

struct segment_header {
    char cluster[CLUSTER_ID_SIZE + 1];
    uint64_t member;
    uint64_t number;
    uint64_t nonce;
    uint64_t slot_size;
    uint64_t file_size;
    struct log_position start;
};

/* Compute the sizes from the longest entry and the wanted file size. */
void segment_layout(size_t entry_max, uint64_t wanted_size, struct segment_header *out);
uint64_t segment_body_offset(const struct segment_header *header);
/* Longest batch of this segment. */
size_t segment_batch_max(const struct segment_header *header);

void segment_header_encode(const struct segment_header *header, uint8_t out[SEGMENT_HEADER_SIZE]);
/* Intact, but from an unknown newer version. */
bool segment_header_is_newer(const uint8_t in[SEGMENT_HEADER_SIZE]);
/* False: damaged, or newer. */
bool segment_header_decode(const uint8_t in[SEGMENT_HEADER_SIZE], struct segment_header *out);

constexpr int SEGMENT_NAME_MAX = 40;
/* "segment-0000000000000001". */
void segment_name(const char *prefix, uint64_t number, char out[SEGMENT_NAME_MAX]);

/* --- batches --------------------------------------------------------------------------------- */

/* A batch in the making, with the layout of a slot. */
struct batch {
    /* Private. */
    uint8_t *bytes; /* Slot header, batch header, records. */
    size_t capacity, size, limit;
    uint32_t n;
    uint64_t nonce;
    struct log_position at;
};

void batch_init(struct batch *batch, size_t size_max);
void batch_release(struct batch *batch);
/* Begin a batch for a position in a segment; it may grow to limit bytes. */
void batch_start(struct batch *batch, const struct segment_header *segment,
                 const struct log_position *at, size_t limit);
bool batch_is_empty(const struct batch *batch);
/* The size of a record with this much data. */
size_t record_size(size_t data_size);
/* False, and nothing changed, if it does not fit. */
bool batch_add(struct batch *batch, uint16_t type, uint64_t index, uint64_t term,
               struct bytes data);
/* Finish the batch with its header and CRC, and move position past it (offset, sequence, chain).
 * May be called again with the same result. */
void batch_close(struct batch *batch, struct log_position *position);
/* Write a closed batch into body and slot of the segment's file. Not synced. */
enum error batch_write(const struct batch *batch, int fd, const struct segment_header *segment,
                       struct reason *why);
/* CRC of the batch at the start of batch; the caller has checked its length. */
uint32_t batch_crc(struct bytes batch, uint64_t nonce);
uint32_t slot_crc(const uint8_t *slot);

constexpr unsigned BATCH_MAGIC = 0x48435442; /* "BTCH" */
constexpr unsigned SLOT_MAGIC = 0x544f4c53;  /* "SLOT" */

#endif
