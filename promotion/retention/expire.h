#ifndef PROMOTION_RETENTION_EXPIRE_H
#define PROMOTION_RETENTION_EXPIRE_H

#include "base/bytes.h"
#include "store/catalog/content/content.h"

/* Garbage collection of manifests, with an audit record for each that arrived by promotion. */

struct catalog_txn;
struct command_id;
struct table_key;

constexpr unsigned EXPIRE_BATCH = 32;

/* Find untagged manifests that may be deleted at the time of day by_ms, and return their number.
 * The work is bounded: the search begins after *place and advances it, or empties it at the end of
 * the table. The names are borrowed from the transaction. */
size_t expire_search(struct catalog_txn *txn, uint64_t by_ms, struct table_key *place,
                     struct content_name out[EXPIRE_BATCH]);

/* Delete the manifests that were due at by_ms with their attachments, skipping those that must stay
 * after all. The result's body is the number deleted. */
void command_manifest_expire(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t by_ms, const struct content_name *names, size_t n);

#endif
