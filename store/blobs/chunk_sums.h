#ifndef STORE_BLOBS_CHUNK_SUMS_H
#define STORE_BLOBS_CHUNK_SUMS_H

#include "base/bytes.h"
#include "base/error.h"

/* The CRC-32C of each chunk of a blob. A range of a large blob is checked against these sums before
 * it is sent, because hashing the whole blob would cost too much.
 *
 * The sums are computed as the bytes arrive and kept in <hex>.sums beside the blob. That file is
 * trusted only if its checksum, digest and size match; otherwise it counts as missing, and the sums
 * are computed again from content whose digest was verified. The digest remains the blob's
 * identity. Blobs of up to one chunk have no sums: they are verified by digest before their first
 * byte is sent. */

struct digest;

constexpr unsigned CHUNK_SIZE = 1024 * 1024;

struct chunk_sums {
    /* Private. */
    uint32_t *sums; /* The last one still grows with the bytes. */
    size_t n, capacity;
    uint64_t size; /* Bytes summed. */
};

void chunk_sums_init(struct chunk_sums *sums);
void chunk_sums_release(struct chunk_sums *sums);
/* Start again with no bytes. */
void chunk_sums_clear(struct chunk_sums *sums);
/* Add the next bytes of the blob. */
void chunk_sums_update(struct chunk_sums *sums, struct bytes bytes);
/* The sum of the last chunk so far, for chunk_sums_rewind(). */
uint32_t chunk_sums_last(const struct chunk_sums *sums);
/* Return to an earlier size, at which chunk_sums_last() gave this value. */
void chunk_sums_rewind(struct chunk_sums *sums, uint64_t size, uint32_t last);
/* Is this the sum of the chunk that starts at number * CHUNK_SIZE? False when there is none. */
bool chunk_sums_has(const struct chunk_sums *sums, size_t number, uint32_t crc);
bool chunk_sums_equal(const struct chunk_sums *a, const struct chunk_sums *b);

/* The largest size that the file of sums can have for a blob of this size. */
size_t chunk_sums_file_size(uint64_t size);
/* The file: magic, chunk size, size, digest, sums, and a CRC-32C over all of that; big-endian. */
void chunk_sums_pack(const struct chunk_sums *sums, const struct digest *digest,
                     struct buffer *out);
/* Read the file of sums of this blob into initialised sums. ERROR_CORRUPT: it is damaged, or
 * belongs to other content. */
enum error chunk_sums_unpack(struct bytes file, const struct digest *digest, uint64_t size,
                             struct chunk_sums *out);

#endif
