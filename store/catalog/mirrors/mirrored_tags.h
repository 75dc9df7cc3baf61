#ifndef STORE_CATALOG_MIRRORS_MIRRORED_TAGS_H
#define STORE_CATALOG_MIRRORS_MIRRORED_TAGS_H

#include "base/bytes.h"

/* An index of mirrored tags (store/catalog/mirrors/mirrored.h) by name, because evictions check
 * each image, and cannot read whole lists. Private to the catalog. */

struct catalog_txn;
struct mirrored;

/* Does a mirror include this tag? */
bool tag_is_mirrored(struct catalog_txn *txn, struct bytes repository, struct bytes tag);
/* Call this before the record, which still has its old tags, gets new ones (packed). Invalidates
 * the record's borrowed strings. */
void mirrored_tags_replace(struct catalog_txn *txn, const struct mirrored *record,
                           struct bytes tags);

#endif
