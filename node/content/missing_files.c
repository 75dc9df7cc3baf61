#include "node/content/missing_files.h"

#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned RECORDS_MAX = 20000; /* For one page, if the member holds few of them. */

static void list_held(struct missing_files *search, uint64_t sizes[MISSING_FILES_PAGE])
{
    const struct digest after = search->cursor;
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    unsigned n_records = 0;

    search->n = 0;
    search->cursor = (struct digest){};
    catalog_read(search->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &after) {
        if (members_contain(blob.holders, blob.n_holders, search->member)) {
            sizes[search->n] = blob.size;
            search->digests[search->n++] = digest;
        }
        if (search->n == MISSING_FILES_PAGE || ++n_records == RECORDS_MAX) {
            search->cursor = digest;
            break;
        }
    }
    catalog_read_end(&txn);
}

static bool is_on_disk(const struct missing_files *search, const struct digest *digest,
                       uint64_t size)
{
    if (search->blobs == NULL) {
        return blob_has_size_in(search->directory, digest, size);
    }
    return blob_has_size(search->blobs, digest, size) ||
           blob_verify(search->blobs, digest, NULL) == OK;
}

/* The member may have given up a copy, and removed its file, since the page was listed. */
static bool is_still_held(const struct missing_files *search, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_held;

    catalog_read(search->catalog, &txn);
    is_held = catalog_blob(&txn, digest, &blob) == OK &&
              members_contain(blob.holders, blob.n_holders, search->member);
    catalog_read_end(&txn);
    return is_held;
}

void missing_files_find(struct missing_files *search)
{
    uint64_t *sizes = memory_alloc_array(MISSING_FILES_PAGE, sizeof *sizes);
    size_t n = 0;

    /* No transaction is open while the disk works, because a hung disk would keep it open. */
    list_held(search, sizes);
    for (size_t i = 0; i < search->n; i++) {
        if (!is_on_disk(search, &search->digests[i], sizes[i]) &&
            is_still_held(search, &search->digests[i])) {
            search->digests[n++] = search->digests[i];
        }
    }
    search->n = n;
    free(sizes);
}
