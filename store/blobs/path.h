#ifndef STORE_BLOBS_PATH_H
#define STORE_BLOBS_PATH_H

#include "base/digest.h"
#include "base/error.h"

/* Where a blob is stored: the descriptor of its algorithm's directory, and its path below that. The
 * first two digits of the path name its shard, a directory. */

struct blob_store;

constexpr int BLOB_PATH_MAX = 3 + DIGEST_HEX_MAX; /* "ab/<hex>". */

int blob_directory(const struct blob_store *store, const struct digest *digest);
void blob_path(const struct digest *digest, char path[BLOB_PATH_MAX]);
/* Make the names in the shard of path ("ab/...") durable. */
enum error blob_shard_sync(int directory, const char *path, struct reason *why);

#endif
