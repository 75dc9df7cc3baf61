#ifndef STORE_CATALOG_SCANS_SCAN_BLOB_H
#define STORE_CATALOG_SCANS_SCAN_BLOB_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "store/catalog/content/content.h"

#include <stdint.h>

/* The blobs that nodes make or keep for scans: reports and package lists. They belong to no
 * repository and count for no quota. They have the cluster's number of copies, but are replaceable
 * (store/catalog/content/holders.h), since their source can be read again. */

struct catalog_txn;
struct command_context;
struct outcome;

/* A blob that holders have stored, as for blob.commit
 * (store/catalog/repositories/blob_commands.h). */
struct scan_blob {
    struct digest digest; /* Algorithm 0: there is none. */
    uint64_t size;
    unsigned slot;
    struct claim claim;
};

/* Append it to a command, as one item. */
void scan_blob_pack(struct buffer *out, const struct scan_blob *blob);
/* In apply: read that item, and make the blob's record, which has no use yet. is_last: the body
 * ends with it. False: the outcome has failed, with an error of blob.commit. */
[[nodiscard]] bool scan_blob_take(const struct command_context *context, struct unpacker *body,
                                  bool is_last, struct digest *out, struct outcome *outcome);

/* In apply: move one use from a blob to another; either may have algorithm 0. Any record may keep a
 * blob in this way: from none when it is written, to none when it ends. The blob `to` must have a
 * record. */
void scan_blob_exchange(struct catalog_txn *txn, const struct digest *from,
                        const struct digest *to);

/* Has it no record, or have all its copies been lost? False for algorithm 0. */
bool scan_blob_is_lost(struct catalog_txn *txn, const struct digest *digest);

#endif
