#ifndef STORE_BLOBS_SUMS_H
#define STORE_BLOBS_SUMS_H

#include "base/error.h"
#include "store/blobs/private.h"

/* The file of sums beside a large blob (store/blobs/chunk_sums.h): its path, and saving and loading
 * it. */

struct chunk_sums;
struct digest;

void blob_sums_path(const struct digest *digest, char path[BLOB_SUMS_PATH_MAX]);
/* Save the sums; call it before blob_place(), whose directory sync then covers both names. Blobs of
 * one chunk have no file. The file itself is not synced: it is derived data. If a power cut empties
 * it, it fails its check and is computed again. A failure is logged, and costs a re-hash later. */
void blob_sums_save(struct blob_store *store, const struct digest *digest,
                    const struct chunk_sums *sums);
/* ERROR_NOT_FOUND; ERROR_CORRUPT: damaged, or not the sums of this digest and size. */
enum error blob_sums_load(struct blob_store *store, const struct digest *digest, uint64_t size,
                          struct chunk_sums *out);
/* The same for sums that fill an open file from offset on. ERROR_CORRUPT. */
enum error blob_sums_read(int fd, uint64_t offset, const struct digest *digest, uint64_t size,
                          struct chunk_sums *out);

#endif
