#ifndef STORE_BLOBS_BLOB_STORE_H
#define STORE_BLOBS_BLOB_STORE_H

#include "base/digest.h"
#include "base/error.h"

#include <uv.h>

/* Stores the blobs on this node's disk. Each digest has one file, blobs/sha256/ab/<hex>. A large
 * blob also has a file <hex>.sums next to it (store/blobs/chunk_sums.h). Content that is still
 * arriving is in uploads/<32 hex digits>.
 *
 * A blob is committed in this order:
 *   1. Write and hash the bytes, into a staging file on the same file system.
 *   2. Compare the digest.
 *   3. Call fdatasync().
 *   4. Move the file into place, never replacing an existing file.
 *   5. Sync the directory.
 * Nothing is overwritten in place, and a file whose sync failed is never synced again.
 *
 * Any thread may use a blob_store, but only one thread at a time may use an upload. The disk
 * operations of an upload run in libuv's thread pool. Their callbacks run on the loop that was
 * passed to the call, never inside the call. */

struct blob_store;

/* Opens or creates the directories. Removes the uploads of an earlier run, unless that run saved
 * them for this one (store/blobs/left.h). */
enum error blob_store_open(const char *directory, struct blob_store **out, struct reason *why);
void blob_store_close(struct blob_store *store);
/* Creates the directories again that were deleted since the store was opened. Any thread may call
 * it, but it blocks. */
enum error blob_store_restore(struct blob_store *store, struct reason *why);

struct blob_store_space {
    uint64_t free_bytes, total_bytes;
    uint64_t free_files; /* Inodes; UINT64_MAX where the file system does not count them. */
};

/* free_bytes includes the space that transit files have borrowed (store/blobs/transit.h). */
void blob_store_space(struct blob_store *store, struct blob_store_space *out);
/* Checks that `kept` bytes and DURABLE_FILES_KEPT inodes would remain free after writing `more`
 * bytes. Otherwise returns ERROR_FULL, with a reason that begins "N bytes of disk are free and
 * ...". Any thread may call it. */
enum error blob_store_has_room(struct blob_store *store, uint64_t kept, uint64_t more,
                               struct reason *why);
/* Number of damaged copies moved to quarantine/ since the start. */
uint64_t blob_store_quarantined(struct blob_store *store);

/* A damaged copy (now in quarantine/), or a missing one that should be here. */
struct blob_finding {
    struct digest digest;
    bool is_missing;
};

constexpr int BLOB_FINDINGS_MAX = 64;

/* The number of directories that blob_shard_visit() can visit. Each call visits one. */
constexpr unsigned BLOB_SHARDS = 512;
typedef void (*blob_visit)(void *data, const struct digest *digest);

/* May a quarantined copy be removed? See blob_store_forget_quarantined(). */
typedef bool (*blob_is_spare)(void *data, const struct digest *digest);

/* An upload, and the completion callback of its operations. See store/blobs/upload.h. */

struct upload;
typedef void (*upload_cb)(struct upload *upload, void *data, enum error error,
                          const struct reason *why);

#endif
