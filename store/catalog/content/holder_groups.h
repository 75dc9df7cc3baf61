#ifndef STORE_CATALOG_CONTENT_HOLDER_GROUPS_H
#define STORE_CATALOG_CONTENT_HOLDER_GROUPS_H

#include "base/bytes.h"

/* The tables that count and list blobs by their holders. Private to
 * store/catalog/content/holders.c, whose header has the functions that read them. */

struct blob_record;
struct catalog_txn;
struct digest;

/* The byte that records and keys have for copies, is_replaceable, store and has_object. */
unsigned blob_traits(const struct blob_record *blob);
void blob_traits_read(unsigned traits, struct blob_record *out);

/* Add the blob to its group (change 1), or remove it (-1). */
void holder_group_change(struct catalog_txn *txn, const struct digest *digest,
                         const struct blob_record *blob, int change);

#endif
