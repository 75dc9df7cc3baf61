#ifndef NODE_HTTP_HANDLER_LOST_H
#define NODE_HTTP_HANDLER_LOST_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Images whose content no member has. */

struct catalog_txn;

struct lost_images {
    unsigned blobs; /* Lost blobs, including manifests. */
    /* [{"repository", "digest", "tags": [...], "missing": [digest, ...]}], sorted by repository;
     * the caller releases it. An untagged platform of an index has the tags of that index. */
    json_t *images;
    bool is_complete; /* False: a limit was reached. */
};

/* The receipts that keep lost findings, as kept_scans_search() lists them; the caller releases the
 * list. Cheap if nothing is lost. */
json_t *lost_receipts_find(struct catalog_txn *txn, size_t max, bool *is_complete);

/* left: how many manifests and references to read at most; images_max: how many images to list.
 * Cheap if nothing is lost. */
void lost_images_find(struct catalog_txn *txn, uint64_t left, size_t images_max,
                      struct lost_images *out);

#endif
