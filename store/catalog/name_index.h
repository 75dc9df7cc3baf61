#ifndef STORE_CATALOG_NAME_INDEX_H
#define STORE_CATALOG_NAME_INDEX_H

#include "base/bytes.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* A copy of the keys of a table in memory, indexed by their trigrams (three adjacent bytes). It
 * finds the few names that a pattern without a fixed prefix can match. It takes about five bytes
 * for each byte of a key, and does not follow changes of the table. */

struct name_index;

/* Names of an index, in bytewise order. Borrowed from it. */
struct name_candidates {
    size_t n; /* How many are left. */
    /* Private. */
    const struct name_index *index;
    const uint32_t *offsets;
};

/* The keys must not contain a NUL. Free the result with name_index_free(). */
struct name_index *name_index_make(struct catalog_txn *txn, enum table table);
void name_index_free(struct name_index *index); /* Accepts NULL. */

/* Finds a list that has every name that the glob matches, and maybe others. Returns false if the
 * glob has no three adjacent bytes without a star. */
bool name_index_find(const struct name_index *index, struct bytes glob,
                     struct name_candidates *out);
/* Takes the next name. Returns false at the end. */
bool name_candidates_next(struct name_candidates *candidates, struct bytes *name);

#endif
