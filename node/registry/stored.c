#include "node/registry/stored.h"

#include "base/error.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"

constexpr unsigned PARTS_MAX = 20000;

bool exchange_wants_stored(const struct exchange *exchange)
{
    struct bytes value;

    return exchange_query(exchange, "stored", 0, &value) && bytes_equal_string(value, "true");
}

bool stored_refuses_remote(struct exchange *exchange)
{
    if (exchange_remote(exchange) == REMOTE_NONE || !exchange_wants_stored(exchange)) {
        return false;
    }
    exchange_fail(exchange,
                  exchange_parameter(exchange, "digest").size > 0 ? ERROR_BLOB_UNKNOWN
                                                                  : ERROR_MANIFEST_UNKNOWN,
                  &(struct reason){"a remote only caches its images"});
    return true;
}

/* Are the manifest's own content and its blobs stored? *left: the number of references that may
 * still be looked at. */
static bool has_content(struct catalog_txn *txn, struct bytes repository,
                        const struct image_frame *manifest, unsigned *left)
{
    struct reference reference;
    struct blob_record blob;

    if (catalog_blob(txn, &manifest->digest, &blob) != OK || catalog_blob_is_lost(txn, &blob)) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest->record) {
        if (*left == 0) {
            return false;
        }
        --*left;
        if (reference.kind != REFERENCE_MANIFEST &&
            (catalog_linked_blob(txn, repository, &reference.digest, &blob) != OK ||
             catalog_blob_is_lost(txn, &blob))) {
            return false;
        }
    }
    return true;
}

bool stored_is_whole(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct image_cursor cursor;
    unsigned left = PARTS_MAX;
    bool is_whole = true;

    image_cursor_open(&cursor, txn, repository, digest, 0);
    while (is_whole && image_cursor_next(&cursor)) {
        is_whole = has_content(txn, repository, cursor.at, &left);
    }
    return image_cursor_close(&cursor, NULL) == OK && is_whole && !cursor.has_missing;
}
