#ifndef STORE_CATALOG_BUNDLE_MEMORY_H
#define STORE_CATALOG_BUNDLE_MEMORY_H

#include <stddef.h>

/* Memory that the commands of one bundle (store/catalog/config/bundle.h) share, so that they do not
 * all repeat the same work. It is a cache: a command must have the same result without it, and must
 * notice if an earlier command has changed the records that it was made from. */

struct catalog_txn;

/* One use of such memory. Its address identifies it. */
struct bundle_memory_kind {
    size_t size;                   /* In bytes. */
    void (*release)(void *memory); /* Releases what the memory owns, at the end of the bundle. */
};

/* Returns the bundle's memory of this kind, which is zeroed at first. Returns NULL if the
 * transaction is not applying a bundle. */
void *bundle_memory(struct catalog_txn *txn, const struct bundle_memory_kind *kind);

/* --- for the catalog's own files -------------------------------------------------------------- */

void bundle_memory_begin(struct catalog_txn *txn);
void bundle_memory_end(struct catalog_txn *txn);

#endif
