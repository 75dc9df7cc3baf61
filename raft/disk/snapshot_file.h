#ifndef RAFT_DISK_SNAPSHOT_FILE_H
#define RAFT_DISK_SNAPSHOT_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <raft.h>

/* One snapshot in one file: written once, in order, under a temporary name.
 *
 *   header   magic, version, cluster, index, term, configuration and its index, CRC32C
 *   chunks   length, CRC32C chained to all before, data; at most SNAPSHOT_CHUNK_MAX each
 *   trailer  marker, bytes of content, CRC32C chained to all before
 *
 * Numbers are little-endian. Any flipped bit, a missing end or anything after the trailer is
 * ERROR_CORRUPT. The file names no member, so its bytes are the same on all of them. */

constexpr unsigned SNAPSHOT_CHUNK_MAX = 256 * 1024;
constexpr unsigned SNAPSHOT_CONFIGURATION_MAX = 64 * 1024;

/* The coverage and the sizes of a snapshot. */
struct snapshot_about {
    uint64_t index, term;
    uint64_t configuration_index;
    struct buffer configuration; /* As raft_configuration_encode() writes it. */
    uint64_t content_size;       /* Known once written, or read to the end. */
    uint64_t file_size;
};

void snapshot_about_release(struct snapshot_about *about);

/* --- tokens: libraft carries them as the snapshot's data -------------------------------------- */

constexpr int SNAPSHOT_TOKEN_SIZE = 24;

/* Fill buf with a raft_malloc'd token for (index, term). */
void snapshot_token_make(uint64_t index, uint64_t term, struct raft_buffer *buf);
/* ERROR_INVALID if buf is not a token. */
enum error snapshot_token_parse(const struct raft_buffer *buf, uint64_t *index, uint64_t *term);

/* Decode a configuration as raft_configuration_encode() writes it (the library does not export its
 * decoder): every length is checked. out is initialised; raft_configuration_close() it when OK.
 * ERROR_CORRUPT. */
enum error configuration_decode(struct bytes encoded, struct raft_configuration *out,
                                struct reason *why);

/* --- writing --------------------------------------------------------------------------------- */

struct snapshot_writer {
    /* Private. */
    int fd;
    uint32_t crc;
    uint64_t content_size, file_size;
    uint64_t begun_size; /* Bytes whose writing to the disk has begun. */
    struct buffer chunk;
    enum error error;
    struct reason why;
};

/* Create path (0600, must not exist) and write the header. */
enum error snapshot_writer_open(struct snapshot_writer *writer, const char *path,
                                const char *cluster, const struct snapshot_about *about,
                                struct reason *why);
/* The sink of struct machine: sink_data is the writer. The first failure sticks. */
enum error snapshot_writer_sink(void *writer, struct bytes piece);
/* Trailer, fdatasync, close. After any error the caller removes the file. Always ends the writer.
 */
enum error snapshot_writer_finish(struct snapshot_writer *writer, uint64_t *content_size,
                                  uint64_t *file_size, struct reason *why);
/* Give up: close without a trailer. */
void snapshot_writer_abort(struct snapshot_writer *writer);

struct snapshot_reader;

#endif
