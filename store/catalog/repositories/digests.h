#ifndef STORE_CATALOG_REPOSITORIES_DIGESTS_H
#define STORE_CATALOG_REPOSITORIES_DIGESTS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

/* Finds manifests by the start of their digest, as people write it. */

constexpr unsigned DIGITS_MIN = 6;

/* Is text at least DIGITS_MIN hexadecimal digits, with or without "sha256:"? *digits: the digits,
 * borrowed. */
bool digits_read(struct bytes text, struct bytes *digits);

/* The digests that begin with digits from digits_read(): of manifests in any repository, and of
 * some that are no longer in one. */
#define MANIFEST_DIGEST_FOR_EACH(digest, txn, digits)                                              \
    WALK_FOR_EACH (digest, digits_walk, digits_walk(txn, digits))
/* All of them that come after a digest, which may have algorithm 0. */
#define MANIFEST_DIGEST_FOR_EACH_AFTER(digest, txn, after)                                         \
    WALK_FOR_EACH (digest, digits_walk, digits_walk_after(txn, after))
struct digits_walk {
    /* Private. */
    struct table_cursor cursor;
    struct bytes digits;
    struct digest last; /* There may be several records for it, with different media types. */
};
struct digits_walk digits_walk(struct catalog_txn *txn, struct bytes digits);
struct digits_walk digits_walk_after(struct catalog_txn *txn, const struct digest *after);
bool digits_walk_next(struct digits_walk *walk, struct digest *out);
void digits_walk_close(struct digits_walk *walk);

#endif
