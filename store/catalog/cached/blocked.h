#ifndef STORE_CATALOG_CACHED_BLOCKED_H
#define STORE_CATALOG_CACHED_BLOCKED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Blocked digests: manifests and blobs that no repository of a remote may have. One entry blocks a
 * digest on all nodes; check it before serving content of a remote. */

struct command_id;
struct command_result;

constexpr unsigned BLOCKED_MAX = 10000; /* The most blocked digests of all remotes together. */

struct blocked {
    struct digest digest;
    uint64_t time_ms;
    struct bytes actor, why;
};

/* The blocked digests of a remote. */
#define BLOCKED_FOR_EACH(blocked, txn, remote)                                                     \
    RECORD_FOR_EACH (blocked, blocked_cursor(txn, remote), blocked_next)
struct table_cursor blocked_cursor(struct catalog_txn *txn, struct bytes remote);
bool blocked_next(struct table_cursor *cursor, struct blocked *out);

/* False: not blocked. out may be NULL. Strings are borrowed. */
bool catalog_remote_blocks(struct catalog_txn *txn, struct bytes remote,
                           const struct digest *digest, struct blocked *out);

struct remote_drop {
    struct bytes remote;
    struct digest digest;
    bool is_allowed;  /* Allow the digest again instead. */
    struct bytes why; /* For people, at most REMOTE_REASON_MAX bytes. */
};
/* Block a digest, and remove it with its tags from all repositories of the remote. If it is in very
 * many, some are left: while remote_drop_has_more(), send the command again. */
void command_remote_drop(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct remote_drop *drop);
bool remote_drop_has_more(const struct command_result *result);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_BLOCKED. */
void blocked_unpack(struct bytes key, struct bytes value, struct blocked *out);
/* For the deletion of a remote: forget at most max of its digests. True: none is left. */
bool blocked_forget(struct catalog_txn *txn, struct bytes remote, size_t max);

#endif
