#ifndef STORE_CATALOG_CONTENT_UNFILED_H
#define STORE_CATALOG_CONTENT_UNFILED_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* Small content that came with its command, from LEVEL_7 on
 * (docs/decisions/0069-small-content.md). It is "unfiled" while the catalog has its bytes: the log
 * and the snapshots make them durable, and every member can serve them. Members then write their
 * files and become holders (node/content/flusher.h), and the bytes leave the catalog. */

struct digest;
struct placement;
struct unpacker;

constexpr unsigned UNFILED_SIZE_MAX = 64 * 1024;
/* The copies that unfiled content counts as: a majority of two or more voters has its entry. */
constexpr unsigned UNFILED_COPIES = 2;
/* How long content with that many holders stays for its other members; later they repair it. */
constexpr unsigned UNFILED_WAIT_MS = 3000;

/* Append the content to out. False: it is not unfiled. The bytes are checked against the digest. */
bool catalog_unfiled_read(struct catalog_txn *txn, const struct digest *digest, struct buffer *out);
/* Is there so little unfiled content that more may come? Snapshots and the flushers' walks grow
 * with it. */
bool catalog_unfiled_has_room(struct catalog_txn *txn);
bool catalog_has_unfiled(struct catalog_txn *txn);
/* The copies that the log makes of an entry: UNFILED_COPIES, or 1 if only one member votes. */
size_t catalog_log_copies(struct catalog_txn *txn);
/* Does the log store each entry in two zones? It does not if a zone has a majority of the votes. */
bool catalog_log_spans_zones(struct catalog_txn *txn, const struct placement *placement);

#define UNFILED_FOR_EACH(digest, txn)                                                              \
    RECORD_FOR_EACH (digest, table_cursor_under(txn, TABLE_UNFILED, BYTES_NONE), unfiled_next)
bool unfiled_next(struct table_cursor *cursor, struct digest *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read the content at the end of a command. Fails the unpacker if the level does not allow it, or
 * if it is empty, or has another size or digest. */
struct bytes unfiled_unpack(struct catalog_txn *txn, struct unpacker *in,
                            const struct digest *digest, uint64_t size);
/* Only store/catalog/content/holders.c calls these, and keeps blob_record.is_unfiled in step. */
void unfiled_put(struct catalog_txn *txn, const struct digest *digest, struct bytes content);
void unfiled_delete(struct catalog_txn *txn, const struct digest *digest, uint64_t size);

#endif
