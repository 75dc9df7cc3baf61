#ifndef STORE_CATALOG_REPOSITORIES_SHARES_H
#define STORE_CATALOG_REPOSITORIES_SHARES_H

#include "base/bytes.h"
#include "base/digest.h"

#include <stddef.h>
#include <stdint.h>

/* Counts the content that only certain repositories use: deleting them would free this much, in
 * each copy. Their total size is in store/catalog/content/quota.h, at no cost; this function visits
 * each blob, so a large repository is counted in several calls. */

struct catalog_txn;

/* The position of a count. Zeros: the beginning. */
struct share_place {
    unsigned part;       /* 0: blobs, 1: manifests, 2: last pulls. */
    struct digest after; /* algorithm 0: the whole part. */
};

struct share {
    uint64_t alone; /* Bytes that no other repository has. */
    /* Bytes that only repositories of the pattern have, counted in the first of them by name: the
     * sum over all of them is the content that only they use. */
    uint64_t together;
    uint64_t pushed_ms, pulled_ms; /* The last push of a new manifest, the last pull; 0: none. */
};

/* Add the repository's content after *place to *share, and advance *place. *left: the number of
 * records to visit; decreases with each one. True: the repository is done. */
bool share_count(struct catalog_txn *txn, struct bytes repository, struct bytes glob,
                 struct share_place *place, struct share *share, size_t *left);

#endif
