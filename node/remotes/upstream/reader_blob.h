#ifndef NODE_REMOTES_UPSTREAM_READER_BLOB_H
#define NODE_REMOTES_UPSTREAM_READER_BLOB_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* A blob of a reader's registry as a stream, with the errors of reader.h. */

struct reader;
struct reader_blob;

struct reader_blob_ask {
    const char *repository, *digest;
    /* Instead of both: content of Caisson's API, "/api/v1/...". There, a 503 before the first byte
     * concerns only this content, and is returned at once. */
    const char *path;
    uint64_t offset, size; /* Read from offset up to size, the blob's whole length. */
};

/* Waits for the first bytes. A blob takes at most 2 MiB of memory, and is used by one thread at a
 * time. ERROR_CORRUPT, also from a read: it has another size. */
enum error reader_blob_open(struct reader *reader, const struct reader_blob_ask *ask,
                            struct reader_blob **out, struct reason *why);
/* Read up to size bytes, at least one; *n is 0 at the end. */
enum error reader_blob_read(struct reader_blob *blob, void *data, size_t size, size_t *n,
                            struct reason *why);
void reader_blob_close(struct reader_blob *blob);

#endif
